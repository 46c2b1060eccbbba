"""Times every feature through each interface, at a usual size and at about ten times the work."""
