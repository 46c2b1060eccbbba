"""An answer is laid out once, as a document. One writer each turns any document into text, Markdown and HTML.

    engine -> plain data -> a command's `Answer` -> blocks of `document` -> `text`, `markdown` or `html`

A document holds plain text. Only the writers wrap it and escape it.
"""
