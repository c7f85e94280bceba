"""Generates the typed parts of the clients from the OpenAPI description."""
