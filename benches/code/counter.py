"""A Redis client without dependencies, which pipelines all calls on one connection."""

from __future__ import annotations

import asyncio
from collections import deque
from types import SimpleNamespace


class Redis(asyncio.Protocol):
    """Supports only commands whose response is an integer."""

    transport: asyncio.WriteTransport

    def __init__(self) -> None:
        self.pending: deque[asyncio.Future[int]] = deque()
        self.rest = b""

    def data_received(self, data: bytes) -> None:
        *lines, self.rest = (self.rest + data).split(b"\r\n")
        for line in lines:
            response = self.pending.popleft()
            if not response.cancelled():
                response.set_result(int(line[1:]))


async def connect(server: SimpleNamespace) -> Redis:
    transport, redis = await asyncio.get_running_loop().create_connection(Redis, server.host, server.port)
    redis.transport = transport
    return redis


async def add(redis: Redis, key: str, amount: int) -> int:
    response = asyncio.get_running_loop().create_future()
    redis.pending.append(response)
    redis.transport.write(f"INCRBY {key} {amount}\r\n".encode())
    return int(await response)


async def read(redis: Redis, key: str) -> int:
    return await add(redis, key, 0)
