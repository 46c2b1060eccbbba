"""The coscheduling plugin of scheduler-plugins. It has no reference scheduler."""
