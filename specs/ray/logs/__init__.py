"""What Ray logs, as records of its spec: the lines of the instance manager, and the events of the autoscaler."""
