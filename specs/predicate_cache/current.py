"""The two ways in which today's Volcano bypasses the cache, as variations of the design."""

from model.language import Machine, Variation
from specs.predicate_cache.design import Annotation


def without_cache(design: Machine) -> Machine:
    """predicateErrorCacheEnable is false, so no error is stored."""
    new = Variation(design).drop_write("check_node", "error")
    new.expect("an_error_is_read").remove("an_error_is_read", "no_suitable_node_is_refused")
    new.remove("the_cache_answers_by_key", "errors_are_stored_by_key")
    new.excuse("discard", unless=new.state.room_runs_out)
    return new


def current(design: Machine) -> Machine:
    """Since August 2024, nothing is cached for pods without a role. Different pods under one role share errors."""
    new = Variation(design)
    return without_cache(design) if new.state.annotation is Annotation.NONE else new
