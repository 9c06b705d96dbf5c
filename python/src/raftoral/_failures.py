"""Converts exceptions to the failures of the worker protocol."""

from __future__ import annotations

import os
import traceback

from ._errors import TaskError

_MAX_FRAMES = 12
_MAX_MESSAGE = 4000
_MAX_RETRY_SECONDS = 365 * 24 * 3600


def describe(error: BaseException) -> dict[str, object]:
    failure: dict[str, object] = {"type": type(error).__name__, "message": _message(error), "stack": _stack(error)}
    if isinstance(error, TaskError):
        delay = max(0, min(error.retry_after_seconds, _MAX_RETRY_SECONDS))
        failure.update(retryable=bool(error.retryable), retryAfterMs=round(delay * 1000))
    elif not isinstance(error, Exception) or _is_timeout(error) or _is_timeout(getattr(error, "reason", None)):
        # The handler was interrupted or its call timed out, so the call may still take effect.
        failure["timedOut"] = True
    return failure


def _is_timeout(error: object) -> bool:
    """Goes by class names, because the timeouts of most HTTP libraries do not extend `TimeoutError`."""
    return any("timeout" in each.__name__.lower() for each in type(error).__mro__)


def _message(error: BaseException) -> str:
    try:
        return str(error)[:_MAX_MESSAGE]
    except Exception as unprintable:
        return f"(its message raised {type(unprintable).__name__})"


def _stack(error: BaseException) -> list[str]:
    """Returns the application's frames in Java's notation, innermost first."""
    frames = [
        f"{frame.f_globals.get('__name__')}.{frame.f_code.co_name}({os.path.basename(frame.f_code.co_filename)}:{line})"
        for frame, line in traceback.walk_tb(error.__traceback__)
        if not str(frame.f_globals.get("__name__")).startswith("raftoral.")
    ]
    if len(frames) > _MAX_FRAMES:
        # The outermost frames are the handler's own, and the innermost ones often a library's.
        del frames[_MAX_FRAMES // 2:-_MAX_FRAMES // 2]
    return frames[::-1]
