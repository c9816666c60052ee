"""Registers and counters through redis-py. See ../redis-py-retries.yaml."""

from types import SimpleNamespace

from redis import Redis

CAS = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('SET', KEYS[1], ARGV[2]) end"


def connect(server: SimpleNamespace) -> Redis:
    options = {"retry": None} if server.settings["retry"] == "none" else {}
    return Redis(server.host, socket_timeout=0.3, **options)


def add(redis: Redis, key: str, amount: int) -> None:
    redis.incrby(key, amount)


def write(redis: Redis, key: str, value: object) -> None:
    redis.set(key, value)


def cas(redis: Redis, key: str, expected: object, new: object) -> bool:
    return bool(redis.eval(CAS, 1, key, expected, new))


def read(redis: Redis, key: str) -> object:
    return redis.get(key)
