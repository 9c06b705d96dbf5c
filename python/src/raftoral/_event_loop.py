"""Runs `async def` handlers."""

from __future__ import annotations

import asyncio
import threading
from collections.abc import Awaitable

from ._errors import Cancelled
from ._task import Task

_CHECK_SECONDS = 0.05


class EventLoop:
    """One event loop for all handlers of a worker, so that they can share sessions and locks."""

    def __init__(self) -> None:
        self._loop = asyncio.new_event_loop()
        threading.Thread(target=self._serve, name="raftoral-async", daemon=True).start()

    def _serve(self) -> None:
        self._loop.run_forever()
        self._loop.close()

    def close(self) -> None:
        self._loop.call_soon_threadsafe(self._loop.stop)

    def run(self, handler: Awaitable[object], task: Task) -> object:
        """Blocks until the handler has ended, including its cleanup after a cancellation."""
        value, error = asyncio.run_coroutine_threadsafe(_supervise(handler, task), self._loop).result()
        if error is not None:
            raise Cancelled() if isinstance(error, asyncio.CancelledError) and task.cancelled else error
        return value


async def _supervise(handler: Awaitable[object], task: Task) -> tuple[object, BaseException | None]:
    running = asyncio.ensure_future(_capture(handler))
    while not running.done():
        await asyncio.wait([running], timeout=_CHECK_SECONDS)
        if task.cancelled:
            running.cancel()
            break
    return await running


async def _capture(handler: Awaitable[object]) -> tuple[object, BaseException | None]:
    try:
        return await handler, None
    except BaseException as error:  # SystemExit would end the loop of all handlers.
        return None, error
