"""The event loop of a blocking client, and how the program's threads run coroutines with it.

At any point, a signal handler may interrupt such a thread, and raise, call or close the client. So
the threads hold no lock: each step that they share is one operation on a built-in container.
"""
from __future__ import annotations

import asyncio
import collections
import contextlib
import os
import threading
import time
import traceback
from typing import Any, Callable, Coroutine, TypeVar

from riftkv._copy import Copy
from riftkv._direct import GRPC_LOCK, Lines, may_send_directly, release_grpc_lock
from riftkv._errors import NotDone, Unknown
from riftkv._nodes import closing, tell

T = TypeVar("T")
CLOSE_PATIENCE = 1.0  # for open calls to get their outcome
CLOSE_POLL = 0.005
WATCH_PERIOD = 0.5  # less than a copy has until it is due


class _Job:
    """A coroutine for which a thread waits."""

    def __init__(self, work: Coroutine[Any, Any, Any]) -> None:
        self.work = work
        self.task: asyncio.Task[Any] | None = None
        self._running = threading.Lock()
        self._running.acquire()

    def start(self) -> None:
        self.task = asyncio.get_running_loop().create_task(self.work)
        self.task.add_done_callback(self.end)

    def end(self, _: object = None) -> None:
        if self._running.locked():
            self._running.release()

    def result(self) -> Any:
        depth = release_grpc_lock()  # the caller may be a signal handler
        try:
            self._running.acquire()
        finally:
            for _ in range(depth):
                GRPC_LOCK.acquire()
        if self.task is None or not self.task.done() or self.task.cancelled():
            raise Unknown("disconnected", "the client was closed during the call")
        return self.task.result()


class Loop:
    def __init__(self) -> None:
        self.events = asyncio.new_event_loop()
        self._process = os.getpid()
        self._jobs: set[_Job] = set()
        self._singles: set[_Job] = set()  # those that are one operation
        self._inbox: collections.deque[_Job] = collections.deque()
        # Its thread waits in gRPC for this copy. The thread that removes the job continues it.
        self._parked: dict[_Job, Copy] = {}
        self._watch_timer: asyncio.TimerHandle | None = None
        self._is_closed = False
        self._is_stopped = False
        self.thread = threading.Thread(target=self._serve, name="riftkv", daemon=True)
        self.thread.start()

    def _serve(self) -> None:
        while not self._is_stopped:
            # A callback has raised it, and the call that it belongs to raises it too.
            with contextlib.suppress(SystemExit, KeyboardInterrupt):
                self.events.run_forever()
        try:
            give_up = time.monotonic() + CLOSE_PATIENCE
            while (self._jobs or asyncio.all_tasks(self.events)) and time.monotonic() < give_up:
                self.events.run_until_complete(asyncio.sleep(CLOSE_POLL))
            while tasks := asyncio.all_tasks(self.events):
                for task in tasks:
                    task.cancel()
                self.events.run_until_complete(asyncio.wait(tasks))
        finally:
            self.events.close()
            for job in self._jobs.copy():
                job.end()

    def run(self, work: Coroutine[Any, Any, T], lines: Lines | None = None) -> T:
        """With `lines`, the work must await only Caller.call(). If no other such work runs, it begins on this thread."""
        job = _Job(work)
        try:
            self._jobs.add(job)  # before the check, so that a loop that closes after it ends the job
            if refusal := self._refusal():
                work.close()
                raise refusal
            if lines is None:
                self.post(job.start)
                return job.result()
            self._singles.add(job)
            if len(self._singles) == 1 and may_send_directly():
                return self._run_here(job, lines)
            self._submit(job)
            return job.result()
        except BaseException:
            if getattr(work, "cr_frame") is not None:  # it has not ended, as after Ctrl-C
                self.post(self._abandon, job)
            raise
        finally:
            self._singles.discard(job)
            self._jobs.discard(job)

    def _refusal(self) -> NotDone | None:
        if os.getpid() != self._process:
            return NotDone("invalid", "a client cannot be used after fork()", "connect again in the child process")
        if self._is_closed:
            return closing()
        if threading.get_ident() == self.thread.ident:
            return NotDone("in_callback", "a callback cannot make a blocking call, because it runs on the client's thread")
        return None

    def _run_here(self, job: _Job, lines: Lines) -> Any:
        try:
            while copy := job.work.send(None):
                if not self._exchange(job, copy, lines):
                    return job.result()
        except StopIteration as returned:
            return returned.value
        self._submit(job)
        return job.result()

    def _exchange(self, job: _Job, copy: Copy, lines: Lines) -> bool:
        """Returns False if the loop has taken the job over."""
        line = lines.to(copy.address)
        try:
            if not line.connect():
                return True
            copy.stop = line.close
            self._parked[job] = copy
            if self._watch_timer is None:
                self.post(self._watch_soon)
            reply = line.exchange(copy)
            if self._parked.pop(job, None):
                copy.answer(reply)
                return True
            self.post(copy.answer, reply)
            return False
        except BaseException as interruption:
            traceback.clear_frames(interruption.__traceback__)  # ends gRPC's unfinished `with` blocks, on this thread
            line.abandon()
            raise

    def _watch_soon(self, delay: float = WATCH_PERIOD) -> None:
        self._watch_timer = self._watch_timer or self.events.call_later(delay, self._watch)

    def _watch(self) -> None:
        """Takes over a job whose node is silent. A timer for each job would wake this thread for each."""
        self._watch_timer = None
        for job, copy in self._parked.copy().items():
            if (left := copy.due - time.monotonic()) > 0:
                self._watch_soon(min(left, WATCH_PERIOD))
            elif self._parked.pop(job, None):
                job.start()

    def _submit(self, job: _Job) -> None:
        """The first job in the inbox wakes the loop for all. No job relies on the main thread, which a signal may hold up."""
        if threading.get_ident() == threading.main_thread().ident:
            return self.post(job.start)
        self._inbox.append(job)
        try:
            if self._inbox[0] is job:
                self.post(self._start_all)
        except IndexError:  # the loop has it already
            pass

    def _start_all(self) -> None:
        while self._inbox:
            self._inbox.popleft().start()

    def _abandon(self, job: _Job) -> None:
        self._start_all()
        self._parked.pop(job, None)
        if job.task:
            job.task.cancel()
        else:
            job.work.close()

    def post(self, work: Callable[..., object], *arguments: object) -> None:
        tell(self.events, work, *arguments)

    def close(self, *first: Callable[[], object]) -> None:
        if os.getpid() == self._process and not self._is_closed:
            self._is_closed = True
            for step in (*first, self._stop):
                self.post(step)

    def _stop(self) -> None:
        self._is_stopped = True
        self.events.stop()
