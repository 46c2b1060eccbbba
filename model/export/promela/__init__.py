"""Exports a machine to Promela, so that Spin stores exactly the machine's states."""

from model.export.promela.model import Model, promela

__all__ = ["Model", "promela"]
