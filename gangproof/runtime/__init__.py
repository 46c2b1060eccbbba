"""What every package may use: errors, interrupts, and users' files. It imports none of them."""
