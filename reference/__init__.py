"""The cluster model, input readers, reference schedulers and the placement validator."""

from gangproof.runtime.shared_names import share

share(__name__)
