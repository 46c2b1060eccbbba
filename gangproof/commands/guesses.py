"""Answers a wrong guess at a command or an option with what we call it.

click notices a misspelling, but not another word for the same thing. For example, ``--timeout`` gets the advice "Use
--time-limit SECONDS", if the command has that option.
"""

import click

from gangproof.commands.catalogue import COMMANDS

_COMMAND_SYNONYMS = {
    "verify": "check or prove",
    "specs": "list",
    "policies": "schedule --help",
    **dict.fromkeys(("init", "new"), "example"),
    **dict.fromkeys(("solve", "optimize"), "place"),
}
_SYNONYMS = {
    # What kubectl, TLC and test runners call our options.
    **dict.fromkeys(("--format", "-o", "--output"), ("--to FORMAT", "--json", "--html FILE")),
    **dict.fromkeys(("--invariant", "--properties", "-k"), ("--only PROPERTY",)),
    **dict.fromkeys(("--runs", "--iterations", "--examples", "-n"), ("--clusters N", "--inputs N", "--walks N")),
    **dict.fromkeys(("--skip", "--exclude"), ("--only PROPERTY,... with those that you want",)),
    "--scheduler": ("--policy POLICY",),
    "--timeout": ("--time-limit SECONDS",),
}


def no_such_command(name: str) -> str:
    """Return the error for an unknown command, with the one that may be meant."""
    from difflib import get_close_matches

    synonym = _COMMAND_SYNONYMS.get(name)
    meant = [synonym] if synonym else get_close_matches(name, COMMANDS, 1, 0.7)
    hint = f" Did you mean {meant[0]}?" if meant else ""
    return f"gangproof has no command {name!r}.{hint}"


def in_one_line(error: click.ClickException) -> str:
    """Return the message. Those of click get a pointer to the command's help, and ours have their own next step."""
    if isinstance(error, click.NoSuchOption) and (advice := _instead_of_option(error)):
        return f"This command has no option {error.option_name}. {advice}"
    message = " ".join(error.format_message().split())
    # click raises subclasses for nearly all of its errors, and our commands raise the plain class.
    if isinstance(error, click.UsageError) and type(error) is not click.UsageError and error.ctx is not None:
        return f"{message} (see {error.ctx.command_path} --help)"
    return message


def _instead_of_option(error: click.NoSuchOption) -> str:
    """Return advice for a guess that is no misspelling, which click would notice."""
    known = {word for parameter in error.ctx.command.params for word in parameter.opts} if error.ctx else set()
    meant = [spelling for spelling in _SYNONYMS.get(error.option_name, ()) if spelling.split()[0] in known]
    if meant:
        return f"Use {' or '.join(meant)}"
    if error.option_name in ("-f", "--file", "--filename") and "paths" in known:
        return "Give the files without an option"
    if known & {"spec", "words"} and error.option_name.startswith("--") and not error.possibilities:
        return f"To set a parameter of the spec, write {error.option_name[2:].replace('-', '_')}=VALUE"
    return ""
