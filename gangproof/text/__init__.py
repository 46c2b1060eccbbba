"""What commands say on a terminal of 80 columns: a module for each kind of answer, and the progress line."""
