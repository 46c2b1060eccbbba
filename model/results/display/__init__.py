"""Lays out the results that can show themselves, such as a trace in a notebook.

The other modules of `model.results` are plain data, and know no layout.

    runs              a trace or the verdict of a property, as the blocks of a document
    overview          a machine, likewise
    stepping          a run that a user takes step by step, and why a step is blocked
    strips, drawing   the states of a run as pictures of a cluster
    charts            the bars and the sequence diagram of a timeline
    html_templates    the templates of that timeline

This module imports nothing, because a terminal needs neither pictures nor templates.
"""
