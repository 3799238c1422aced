"""Customers who order with a coupon, and then try it at another instance. Prints each receipt."""

from __future__ import annotations

import http.client
import os
import random
import threading
import time
import urllib.request
import uuid

CUSTOMERS = 2
SHOPS = os.environ["INSTANCES_shop"].split()


def order(shop: str, coupon: str) -> bool:
    try:
        with urllib.request.urlopen(f"http://{shop}/orders/{coupon}", data=b"", timeout=5) as response:
            os.write(1, response.read() + b"\n")
            return True
    except (OSError, http.client.HTTPException):
        return False  # refused, or the outcome is unknown
    finally:
        time.sleep(0.25)


def keep_ordering() -> None:
    while True:
        coupon = uuid.uuid4().hex[:8]
        if order(random.choice(SHOPS), coupon):
            order(random.choice(SHOPS), coupon)


for _ in range(CUSTOMERS):
    threading.Thread(target=keep_ordering).start()
