"""The event loop of a blocking client, and how the program's threads run coroutines with it.

At any point, a signal handler may interrupt the main thread, and raise, call or close the client. So
that thread runs neither a coroutine nor gRPC, and holds no lock: it hands a job over in one step, and waits.
"""
from __future__ import annotations

import asyncio
import collections
import contextlib
import contextvars
import os
import queue
import threading
from typing import Any, Callable, Coroutine, TypeVar

from riftkv._clock import monotonic
from riftkv._copy import Copy
from riftkv._direct import Lines
from riftkv._errors import NotDone, Unknown
from riftkv._gevent import has_green_threads, new_event_loop, new_queue, own_event_loop
from riftkv._nodes import closing, tell

T = TypeVar("T")
CLOSE_PATIENCE = 1.0  # for open calls to get their outcome
CLOSE_POLL = 0.005
SIGNAL_POLL = 0.2
WATCH_PERIOD = 0.5  # less than a copy has until it is due


def _is_main_thread() -> bool:
    return threading.get_ident() == threading.main_thread().ident


class _Job:
    """A coroutine for which a thread waits."""

    def __init__(self, work: Coroutine[Any, Any, Any]) -> None:
        self.work = work
        self.task: asyncio.Task[Any] | None = None
        #: What the coroutine has raised, if it has ended without a task. StopIteration has its result.
        self.raised: BaseException | None = None
        self.is_abandoned = False
        self._running = threading.Lock()
        self._running.acquire()

    def start(self) -> None:
        self.task = asyncio.get_running_loop().create_task(self.work)
        self.task.add_done_callback(self.end)
        if self.is_abandoned:
            self.task.cancel()

    def end(self, _: object = None) -> None:
        with contextlib.suppress(RuntimeError):  # a loop that closes ends all jobs
            self._running.release()

    def result(self) -> Any:
        # A signal does not end the wait if it came just before, or to another thread.
        while not self._running.acquire(timeout=SIGNAL_POLL):
            pass
        if isinstance(self.raised, StopIteration):
            return self.raised.value
        if self.raised is not None:
            raise self.raised
        if self.task is None or not self.task.done() or self.task.cancelled():
            raise Unknown("disconnected", "the client was closed during the call")
        return self.task.result()


class Loop:
    def __init__(self) -> None:
        self.events = new_event_loop()
        # Other loops do not ask the module `time`.
        if isinstance(self.events, asyncio.BaseEventLoop):
            setattr(self.events, "time", monotonic)
        self._is_green = has_green_threads()
        self._process = os.getpid()
        self._jobs: set[_Job] = set()
        self._singles: set[_Job] = set()  # those that are one operation
        self._inbox: collections.deque[_Job] = collections.deque()
        self._from_main: queue.SimpleQueue[tuple[contextvars.Context, _Job, Lines] | None] = new_queue()
        self._line_in_use = threading.Lock()  # held while a copy may close its line; no thread waits for it
        # A thread waits in gRPC for this copy. The thread that removes the job continues it.
        self._parked: dict[_Job, Copy] = {}
        self._watch_timer: asyncio.TimerHandle | None = None
        self._is_closed = False
        self._is_stopped = False
        self.thread = threading.Thread(target=self._serve, name="riftkv", daemon=True)
        self.thread.start()
        threading.Thread(target=self._serve_main, name="riftkv-worker", daemon=True).start()

    def _serve_main(self) -> None:
        for context, job, lines in iter(self._from_main.get, None):
            context.run(self._begin, job, lines)
            del context, job, lines  # they may keep the client from being collected

    def _serve(self) -> None:
        with own_event_loop():
            self._run_until_closed()

    def _run_until_closed(self) -> None:
        while not self._is_stopped:
            # A callback has raised it, and the call that it belongs to raises it too.
            with contextlib.suppress(SystemExit, KeyboardInterrupt):
                self.events.run_forever()
        try:
            give_up = monotonic() + CLOSE_PATIENCE
            while (self._jobs or asyncio.all_tasks(self.events)) and monotonic() < give_up:
                self.events.run_until_complete(asyncio.sleep(CLOSE_POLL))
            while tasks := asyncio.all_tasks(self.events):
                for task in tasks:
                    task.cancel()
                self.events.run_until_complete(asyncio.wait(tasks))
        finally:
            self.events.close()
            self._from_main.put(None)
            for job in self._jobs.copy():
                job.end()

    def run(self, work: Coroutine[Any, Any, T], lines: Lines | None = None) -> T:
        """With `lines`, the work must await only Caller.call(). If no other such work runs, it begins beside the loop."""
        job = _Job(work)
        try:
            self._jobs.add(job)  # before the check, so that a loop that closes after it ends the job
            if refusal := self._refusal():
                work.close()
                raise refusal
            # gevent.Timeout can interrupt a greenlet wherever it waits, so none enters gRPC.
            if lines is None or self._is_green:
                self.post(job.start)
                return job.result()
            self._singles.add(job)
            if len(self._singles) > 1 or self._line_in_use.locked():
                self._submit(job)
            elif _is_main_thread():
                self._from_main.put((contextvars.copy_context(), job, lines))
            else:
                self._begin(job, lines)
            return job.result()
        except BaseException:
            if job.raised is None and getattr(work, "cr_frame") is not None:  # it has not ended, as after Ctrl-C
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
        if not self._is_green and has_green_threads():
            return NotDone("invalid", "gevent has patched the threads of this client",
                           "call gevent.monkey.patch_all() before connect(), or connect again")
        if threading.get_ident() == self.thread.ident:
            return NotDone("in_callback", "a callback cannot make a blocking call, because it runs on the client's thread")
        return None

    def _begin(self, job: _Job, lines: Lines) -> None:
        """Runs the job on this thread, until it ends or moves to the loop."""
        if not self._line_in_use.acquire(blocking=False):
            return self._submit(job)
        try:
            while copy := job.work.send(None):
                if not self._exchange(job, copy, lines):
                    return self.post(self._line_in_use.release)  # after the copy has its answer
        except StopIteration as returned:
            job.raised = returned.with_traceback(None)
        except BaseException as error:
            job.raised = error
        self._line_in_use.release()
        if job.raised is None:
            self._submit(job)
        else:
            job.end()

    def _exchange(self, job: _Job, copy: Copy, lines: Lines) -> bool:
        """Returns False if the loop has taken the job over."""
        line = lines.to(copy.address)
        if not line.connect():
            return True
        copy.stop = line.close
        self._parked[job] = copy
        if job.is_abandoned:  # before the loop could find it here
            self.post(self._abandon, job)
        if self._watch_timer is None:
            self.post(self._watch_soon)
        reply = line.exchange(copy)
        if self._parked.pop(job, None):
            copy.answer(reply)
            return True
        self.post(copy.answer, reply)
        return False

    def _watch_soon(self, delay: float = WATCH_PERIOD) -> None:
        self._watch_timer = self._watch_timer or self.events.call_later(delay, self._watch)

    def _watch(self) -> None:
        """Takes over a job whose node is silent. A timer for each job would wake this thread for each."""
        self._watch_timer = None
        for job, copy in self._parked.copy().items():
            if (left := copy.due - monotonic()) > 0:
                self._watch_soon(min(left, WATCH_PERIOD))
            elif self._parked.pop(job, None):
                job.start()

    def _submit(self, job: _Job) -> None:
        """The first job in the inbox wakes the loop for all. No job relies on the main thread, which a signal may hold up."""
        if _is_main_thread():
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
        job.is_abandoned = True
        if job.task:
            job.task.cancel()
        elif self._parked.pop(job, None):
            job.start()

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
