"""One attempt at a task: its handler, its lock and its report."""
