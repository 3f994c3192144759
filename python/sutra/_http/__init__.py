"""Calls to an engine."""
