"""The parts of the clients."""
