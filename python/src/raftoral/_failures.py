"""Converts exceptions to the failures of the worker protocol."""

from __future__ import annotations

import os
import traceback
from datetime import timedelta
from typing import Any

from ._errors import TaskError
from ._lease import log

_MAX_FRAMES = 12
_MAX_MESSAGE = 4000
_MAX_RETRY_SECONDS = 365 * 24 * 3600


def describe(error: BaseException) -> dict[str, object]:
    failure: dict[str, object] = {"type": type(error).__name__, "message": _message(error), "stack": _stack(error)}
    if isinstance(error, TaskError):
        failure["retryable"] = bool(_attribute(error, "retryable", True))
        failure["retryAfterMs"] = _delay_ms(_attribute(error, "retry_after_seconds", 0))
    elif not isinstance(error, Exception) or _is_timeout(error) or _is_timeout(_attribute(error, "reason", None)):
        # The handler was interrupted or its call timed out, so the call may still take effect.
        failure["timedOut"] = True
    return failure


def _attribute(error: BaseException, name: str, default: object) -> object:
    """A subclass may have skipped the constructor, or compute the attribute. Neither may cost the report."""
    try:
        return getattr(error, name)
    except Exception:
        return default


def _delay_ms(seconds: Any) -> int:
    """Also accepts the string of a `Retry-After` header. Without a usable delay, the retry policy decides."""
    try:
        if isinstance(seconds, timedelta):
            seconds = seconds.total_seconds()
        elif isinstance(seconds, str):
            seconds = float(seconds)
        return round(float(max(0, min(seconds, _MAX_RETRY_SECONDS))) * 1000)
    except (TypeError, ValueError, ArithmeticError):
        log.warning("Ignoring retry_after_seconds=%r, which is not a number of seconds", seconds)
        return 0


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
