"""Lets compiled functions pass a named tuple of arrays as one pointer.

Numba passes every field of every array as an argument of its own, which makes compiling several times as slow.
This is the only module that uses Numba's private names.
"""

# Numba's extension API has no type annotations.
# mypy: disable-error-code="no-untyped-call, untyped-decorator, override"
from typing import Any

import numba
from numba import types
from numba.extending import infer_getattr, lower_builtin, lower_getattr_generic, models, register_model, type_callable

from gangproof.runtime.errors import UserError

try:
    from numba.core.cgutils import alloca_once_value, gep_inbounds, voidptr_t
    from numba.core.imputils import impl_ret_borrowed
    from numba.core.typing.templates import AttributeTemplate
except ImportError as error:
    raise UserError(
        f"the solver does not work with numba {numba.__version__} ({error}); run: pip install 'numba<0.69'"
    ) from None


def by_reference[T](value: T) -> T:
    """Return a reference with the same fields. In compiled code, it is valid until the calling function returns."""
    return value


class Reference(types.Type):
    """The type of a pointer to a named tuple."""

    def __init__(self, target: Any) -> None:
        self.target = target
        super().__init__(f"Reference({target})")


register_model(Reference)(models.OpaqueModel)


@type_callable(by_reference)
def _type(context: Any) -> Any:
    return lambda value: Reference(value)


@lower_builtin(by_reference, types.BaseNamedTuple)
def _address(context: Any, builder: Any, signature: Any, arguments: Any) -> Any:
    return builder.bitcast(alloca_once_value(builder, arguments[0]), voidptr_t)


@infer_getattr
class _Fields(AttributeTemplate):
    key = Reference

    def generic_resolve(self, reference: Reference, name: str) -> Any:
        return reference.target[reference.target.fields.index(name)]


@lower_getattr_generic(Reference)
def _field(context: Any, builder: Any, reference: Reference, pointer: Any, name: str) -> Any:
    target, index = reference.target, reference.target.fields.index(name)
    whole = builder.bitcast(pointer, context.get_value_type(target).as_pointer())
    return impl_ret_borrowed(context, builder, target[index], builder.load(gep_inbounds(builder, whole, 0, index)))
