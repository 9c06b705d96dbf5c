"""A task worker and client for Raftoral's HTTP API."""

from ._client import Client
from ._errors import Cancelled, Rejected, TaskError, Unavailable, WorkflowFailed
from ._task import Task
from ._worker import Worker

__all__ = ["Cancelled", "Client", "Rejected", "Task", "TaskError", "Unavailable", "Worker", "WorkflowFailed"]
