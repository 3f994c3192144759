"""A worker's WebSocket to the engine."""
