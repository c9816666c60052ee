"""The shop's services. The argument selects one: migrate, web, buggy or fixed."""

import os
import sys
import time
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import psycopg  # type: ignore[import-not-found]
import redis  # type: ignore[import-not-found]

ERRORS = (psycopg.Error, redis.RedisError)
queue = redis.Redis("redis", socket_timeout=2, decode_responses=True)


def sql(statement: str, *values: str) -> list[Any]:
    with psycopg.connect(os.environ["DATABASE"], connect_timeout=2, tcp_user_timeout=2000) as db:
        cursor = db.execute(statement, values)
        return list(cursor) if cursor.description else []


class Web(BaseHTTPRequestHandler):
    """`POST /ID` places an order, and `GET /` lists the stored ones."""

    def do_POST(self) -> None:
        self.respond(lambda: str(queue.rpush("orders", self.path[1:])))

    def do_GET(self) -> None:
        self.respond(lambda: "\n".join(row[0] for row in sql("SELECT id FROM orders")))

    def respond(self, action: Callable[[], str]) -> None:
        try:
            status, body = 200, action()
        except ERRORS as error:
            status, body = 503, str(error)
        self.send_response(status)
        self.end_headers()
        self.wfile.write(body.encode())


def store(order: str) -> None:
    sql("INSERT INTO orders VALUES (%s) ON CONFLICT DO NOTHING", order)


def buggy() -> None:
    """Removes the order from the queue before it is stored."""
    if item := queue.blpop("orders", 1):
        store(item[1])


def fixed() -> None:
    """Keeps the order in Redis until it is stored."""
    if order := queue.lindex("taken", 0) or queue.blmove("orders", "taken", 1):
        store(order)
        queue.lrem("taken", 1, order)


def work(step: Callable[[], None]) -> None:
    print("worker started")
    while True:
        try:
            step()
        except ERRORS as error:
            print("worker error:", repr(error)[:100])
            time.sleep(0.2)


if sys.argv[1] == "migrate":
    sql("CREATE TABLE IF NOT EXISTS orders (id text PRIMARY KEY)")
elif sys.argv[1] == "web":
    ThreadingHTTPServer(("", 8080), Web).serve_forever()
else:
    work({"buggy": buggy, "fixed": fixed}[sys.argv[1]])
