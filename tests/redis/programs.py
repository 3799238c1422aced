"""Programs with default settings: programs.py NAME ROLE. A job appends its number to the file `ran`."""
from __future__ import annotations

import importlib
import os
import sys
from typing import Any

URL = os.environ["REDIS_URL"]
JOBS = range(int(os.environ["JOBS"]))


def double(number: int) -> int:
    with open("ran", "a") as ran:
        print(number, file=ran)
    return 2 * number


def celery(library: Any, is_worker: bool) -> None:
    app = library.Celery(broker=URL, backend=URL)
    task = app.task(name="double")(double)
    if is_worker:
        app.worker_main(["worker", "--concurrency", "2", "--hostname", str(os.getpid())])
    results = [task.delay(number) for number in JOBS]
    assert [result.get() for result in results] == [2 * number for number in JOBS]


def rq(library: Any, is_worker: bool) -> None:
    queue = library.Queue(connection=importlib.import_module("redis").from_url(URL))
    if is_worker:
        sys.exit(library.Worker([queue]).work(logging_level="WARNING"))
    jobs = [queue.enqueue("programs.double", number) for number in JOBS]
    assert [job.latest_result(timeout=100).return_value for job in jobs] == [2 * number for number in JOBS]


def django(*_: object) -> None:
    cache = importlib.import_module("django.core.cache.backends.redis").RedisCache(URL, {})
    pages = {f"page:{number}": "text" * 100 for number in JOBS}
    cache.set_many(pages, timeout=2 * 366 * 24 * 3600)
    assert cache.get_many(pages) == pages
    cache.delete_many(pages)
    assert not cache.get_many(pages)


if __name__ == "__main__":
    globals()[sys.argv[1]](importlib.import_module(sys.argv[1]), sys.argv[2] == "worker")
