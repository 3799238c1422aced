"""A shop on PostgreSQL and Redis, with three bugs that only faults bring out.

Each word in $BUGS turns one on: retry, standby, crash.
"""

from __future__ import annotations

import contextlib
import os
import time
import uuid
from typing import Callable, TypeVar

import flask
import redis
from sqlalchemy import Engine, ForeignKey, create_engine, func, select
from sqlalchemy.exc import OperationalError
from sqlalchemy.orm import DeclarativeBase, Mapped, Session, mapped_column

BUGS = os.environ.get("BUGS", "").split()
LIST_PRICE = 1999
RETRY_SECONDS = 20
T = TypeVar("T")


class Base(DeclarativeBase):
    pass


class Order(Base):
    __tablename__ = "orders"
    id: Mapped[int] = mapped_column(primary_key=True)
    reference: Mapped[str] = mapped_column(index=True)  # the same in all attempts of a request
    coupon: Mapped[str] = mapped_column(index=True)
    attempts: Mapped[int]


class Payment(Base):
    __tablename__ = "payments"
    order_id: Mapped[int] = mapped_column(ForeignKey("orders.id"), primary_key=True)
    cents: Mapped[int]


def connect(variable: str) -> Engine:
    timeouts = {"connect_timeout": 2, "tcp_user_timeout": 3000, "keepalives_idle": 1, "keepalives_interval": 1}
    return create_engine(os.environ[variable], pool_size=8, connect_args=timeouts)


app = flask.Flask(__name__)
primary, standby = connect("SQLALCHEMY_DATABASE_URI"), connect("SQLALCHEMY_STANDBY_URI")
cache = redis.Redis.from_url(f"redis://{os.environ['SERVICE_cache']}", socket_timeout=0.2, socket_connect_timeout=0.2)


def transaction(engine: Engine, work: Callable[[Session], T]) -> T:
    """Commits `work`. If the connection fails, as in a failover, it tries again."""
    give_up = time.monotonic() + RETRY_SECONDS
    while True:
        try:
            with Session(engine) as session, session.begin():
                return work(session)
        except OperationalError as error:
            if time.monotonic() > give_up:
                raise
            print("trying again:", str(error.orig).partition("\n")[0])
            time.sleep(0.2)


def price() -> int:
    with contextlib.suppress(redis.RedisError):  # the shop works without its cache
        if (cached := cache.get("price")) is not None:
            return int(cached)
        cache.set("price", LIST_PRICE, ex=5)
    return LIST_PRICE


def refuse_used_coupon(session: Session, coupon: str, reference: str) -> None:
    if session.scalar(select(Order.id).where(Order.coupon == coupon, Order.reference != reference)):
        flask.abort(409, "this coupon has been used")


@app.post("/orders/<coupon>")
def place_order(coupon: str) -> str:
    reference, cents = str(uuid.uuid4()), price()

    def add_order(session: Session) -> int:
        session.execute(select(func.pg_advisory_xact_lock(func.hashtext(coupon))))
        if "standby" not in BUGS:
            refuse_used_coupon(session, coupon, reference)
        # Without its reply, an earlier attempt may still have been committed.
        order = None if "retry" in BUGS else session.scalar(select(Order).filter_by(reference=reference))
        order = order or Order(reference=reference, coupon=coupon, attempts=0)
        order.attempts += 1  # a commit waits for the standby only if it has written something
        session.add(order)
        session.flush()
        return order.id

    def add_payment(session: Session, order_id: int) -> None:
        session.merge(Payment(order_id=order_id, cents=cents))

    if "standby" in BUGS:  # spares the primary a read, but a standby may lag
        transaction(standby, lambda session: refuse_used_coupon(session, coupon, reference))
    if "crash" in BUGS:  # two transactions, and the shop may die between them
        order_id = transaction(primary, add_order)
        transaction(primary, lambda session: add_payment(session, order_id))
    else:
        transaction(primary, lambda session: add_payment(session, add_order(session)))
    return reference


@app.get("/health")
def health() -> str:
    with primary.connect():
        return "ok"


if __name__ == "__main__":
    Base.metadata.create_all(primary)
