"""How a worker gets its tasks."""
