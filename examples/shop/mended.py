"""The same shop, but all attempts of a payment carry one idempotency key."""

import uuid

from shop import Database, sell


def pay(database: Database, order: uuid.UUID, cents: int) -> None:
    # DO NOTHING would not wait for the standby, and could confirm a payment that a failover loses.
    database.execute(
        "INSERT INTO payments (order_id, cents, idempotency_key) VALUES (%s, %s, %s) "
        "ON CONFLICT (idempotency_key) DO UPDATE SET cents = payments.cents",
        order, cents, uuid.uuid4())


if __name__ == "__main__":
    sell(pay)
