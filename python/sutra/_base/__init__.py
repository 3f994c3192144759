"""Time, threads and logging, which the worker and the clients share."""
