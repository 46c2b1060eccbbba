"""What exists only so that the programs and stored files of earlier releases keep working."""
