"""``lint``: known mistakes in manifests."""
