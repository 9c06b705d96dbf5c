"""An HTTP server whose responses each test scripts. PythonWorkerIT runs the package against real nodes."""

from __future__ import annotations

import json
import queue
import threading
from collections import defaultdict, deque
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, NamedTuple

PATIENCE = 60


class Request(NamedTuple):
    path: str
    key: str | None
    body: Any


def problem(status: int, code: str) -> tuple[int, object]:
    return status, {"code": code, "detail": code}


class ScriptedConsole:
    """Requests and responses are grouped by the last segment of their path."""

    def __init__(self) -> None:
        self.order: list[str] = []
        self._lock = threading.Lock()
        self._responses: dict[str, deque[tuple[int, object]]] = defaultdict(deque)
        self._requests: dict[str, queue.Queue[Request]] = defaultdict(queue.Queue)
        self.headers: dict[str, str] = {}
        respond, headers = self._respond, self.headers

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "null")
                status, response = respond(Request(self.path, self.headers.get("Idempotency-Key"), body))
                self.send_response_only(status)
                for name, value in headers.items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(json.dumps(response).encode())

            do_GET = do_POST

        self._server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self._server.server_port}"
        threading.Thread(target=self._server.serve_forever, args=(0.01,), daemon=True).start()

    def _respond(self, request: Request) -> tuple[int, object]:
        action = request.path.split("?")[0].split("/")[-1]
        with self._lock:
            self.order.append(action)
            self._requests[action].put(request)
            return self._responses[action].popleft() if self._responses[action] else (200, {"executions": []})

    def script(self, action: str, *responses: tuple[int, object]) -> None:
        self._responses[action].extend(responses)

    def next(self, action: str) -> Request:
        with self._lock:
            requests = self._requests[action]
        return requests.get(timeout=PATIENCE)

    def close(self) -> None:
        self._server.shutdown()
        self._server.server_close()
