"""``scenario``: runs test scenarios on the reference schedulers."""
