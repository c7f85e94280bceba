"""The official client of belfry. The types of requests and responses are in belfry_client.api."""
from belfry_client.client import Belfry
from belfry_client.errors import BelfryError
from belfry_client.stream import Event
from belfry_client.transport import Response
from belfry_client.worker import Worker

__all__ = ["Belfry", "BelfryError", "Event", "Response", "Worker"]
