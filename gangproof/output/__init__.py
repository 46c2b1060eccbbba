"""An answer as a document, and the writers that turn any document into text, Markdown and HTML."""
