"""Files to values: encodings, JSON, YAML and tables, with source positions for messages."""
