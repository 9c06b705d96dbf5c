"""A task worker and client for Raftoral's HTTP API."""

from ._client import Change, Client
from ._errors import Cancelled, Rejected, TaskError, Unavailable, WorkflowFailed
from ._task import Task
from ._worker import Worker

__all__ = ["Cancelled", "Change", "Client", "Rejected", "Task", "TaskError", "Unavailable", "Worker", "WorkflowFailed"]
