"""An answer is laid out once, as a document. One writer each turns any document into text, Markdown and HTML.

    engine -> plain data -> a command's `Answer` -> blocks of `document` -> `text`, `markdown` or `html`

A document holds plain text, such as ``[Headline("HOLDS: every property."), Table(("action", "fired"), rows)]``. Only
the writers wrap it and escape it. Before it writes, each calls `media` to drop the advice that its reader cannot
follow, such as a command-line option in a notebook.

`text_runs` and `patches` are the parts of the writers that lay out a run and a change in lines of a fixed width.
"""
