"""A shop on PostgreSQL. It charges ten orders a second, and prints a receipt for each."""

from __future__ import annotations

import os
import sys
import time
import uuid
from typing import Callable

import psycopg


class Database:
    """A connection to the primary that survives failovers: it reconnects and tries again."""

    def __init__(self) -> None:
        self.connection: psycopg.Connection | None = None

    def execute(self, sql: str, *arguments: object) -> None:
        while True:
            try:
                if self.connection is None or self.connection.closed:
                    self.connection = psycopg.connect(
                        os.environ["DATABASE_URL"], autocommit=True,
                        connect_timeout=2, tcp_user_timeout=2000, keepalives_idle=1, keepalives_interval=1)
                self.connection.execute(sql, arguments)
                return
            except psycopg.OperationalError as error:
                print("trying again:", str(error).partition("\n")[0], file=sys.stderr)
                time.sleep(0.5)


def pay(database: Database, order: uuid.UUID, cents: int) -> None:
    database.execute("INSERT INTO payments (order_id, cents) VALUES (%s, %s)", order, cents)


def sell(pay: Callable[[Database, uuid.UUID, int], None]) -> None:
    database = Database()
    while True:
        order = uuid.uuid4()
        pay(database, order, 1999)
        print(order, flush=True)
        time.sleep(0.1)


if __name__ == "__main__":
    sell(pay)
