"""The package's exceptions."""

from __future__ import annotations

from typing import Any


def _restore(kind: type[BaseException], args: tuple[Any, ...]) -> BaseException:
    error = kind.__new__(kind)
    error.args = args
    return error


class _Picklable(Exception):
    """Crosses process boundaries. By default, `pickle` passes `args` to a constructor that expects other values."""

    def __reduce__(self) -> tuple[Any, ...]:
        return _restore, (type(self), self.args), self.__dict__


class TaskError(_Picklable):
    """Fails an attempt. Any other exception is a retryable failure without a minimum delay.

    The workflow sees the class name as the failure type, so subclass it to distinguish failures.
    """

    def __init__(self, message: str, retryable: bool = True, retry_after_seconds: float | None = 0) -> None:
        super().__init__(message)
        self.retryable = retryable
        self.retry_after_seconds = retry_after_seconds or 0


class Cancelled(BaseException):
    """Raised by `Task.check`. It is not an `Exception`, so that `except Exception` does not swallow it."""


class Rejected(_Picklable):
    """The console rejected a request, and repeating it will not help. `code` is, for example, `RUN_ENDED`."""

    def __init__(self, status: int, code: str, detail: str) -> None:
        super().__init__(f"status {status}: {detail}")
        self.status = status
        self.code = code


class Unavailable(Exception):
    """A request got no definite response. It may have been executed."""


class WorkflowFailed(_Picklable):
    """A run ended without a result. `status` is `FAILED`, `CANCELLED`, `TERMINATED` or `TIMED_OUT`."""

    def __init__(self, workflow_id: str, status: str, failure_type: str, message: str, trace: str) -> None:
        super().__init__(f"workflow {workflow_id} ended as {status}: {failure_type}: {message}")
        self.status = status
        self.failure_type = failure_type
        self.trace = trace
