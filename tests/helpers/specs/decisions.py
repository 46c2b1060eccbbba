"""Where a bundled spec differs on purpose from the reference scheduler."""

# New actions of YuniKorn's design that the reference scheduler lacks, each with the reason. The two are compared
# without them. An action that the reference has cannot be listed.
NOT_IN_THE_REFERENCE: dict[str, str] = {}
