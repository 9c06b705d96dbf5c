"""HTTP requests with failover between consoles."""

from __future__ import annotations

import http.client
import re
import ssl
import time
import urllib.parse
from collections.abc import Mapping, Sequence
from typing import Any

from . import _json
from ._errors import Rejected, Unavailable

RETRY_SECONDS = 0.25


def path(*segments: str) -> str:
    return "".join("/" + urllib.parse.quote(segment, safe="") for segment in segments)


class Consoles:
    """Sends each request to one console, and moves on to the next console after an error. Thread-safe.

    Once a request has succeeded, denials count as an outage for `denial_seconds`: an access file that is being
    rewritten denies valid tokens.
    """

    def __init__(
        self, urls: str | Sequence[str], token: str | None, ca_file: str | None, denial_seconds: float = 0
    ) -> None:
        each = urls.split(",") if isinstance(urls, str) else urls
        self._urls = [urllib.parse.urlsplit(url.strip()) for url in each]
        if not self._urls or any(
            url.scheme not in ("http", "https") or not url.hostname or url.port == 0 for url in self._urls
        ):
            raise ValueError(f"expected console URLs such as http://127.0.0.1:7180, but got {urls}")
        self._headers = {"Content-Type": "application/json"}
        if token:
            if not token.strip().isprintable():
                raise ValueError("the token must be one line of printable characters")
            self._headers["Authorization"] = "Bearer " + token.strip()
        secure = any(url.scheme == "https" for url in self._urls)
        self._tls = ssl.create_default_context(cafile=ca_file) if secure else None
        self._current = 0
        self._denial_seconds = denial_seconds
        self._accepted = False
        self._denied_at: float | None = None

    def send(self, target: str, body: bytes | None, timeout: float, headers: Mapping[str, str] | None = None) -> Any:
        """Sends a POST, or a GET if there is no body. Raises `Rejected` or `Unavailable`."""
        current = self._current
        url = self._urls[current]
        connection = (
            http.client.HTTPSConnection(url.netloc, timeout=timeout, context=self._tls)
            if url.scheme == "https"
            else http.client.HTTPConnection(url.netloc, timeout=timeout)
        )
        try:
            connection.request(
                "GET" if body is None else "POST",
                url.path.rstrip("/") + "/api/v1" + target,
                body,
                {**self._headers, **(headers or {})},
            )
            response = connection.getresponse()
            data = response.read()
            if response.status in (200, 202):
                self._accepted, self._denied_at = True, None
                return _json.decode(data)
            rejected = _problem(response.status, data)
            denied = _is_denial(rejected, response.getheader("Raftoral-Denied"))
            if _is_final(rejected) and not (denied and self._tolerates_denial()):
                raise rejected
            problem = str(rejected)
        except (OSError, http.client.HTTPException, ValueError) as error:
            problem = repr(error)
        finally:
            connection.close()
        self._current = (current + 1) % len(self._urls)
        raise Unavailable(f"{url.netloc}: {problem}")

    def _tolerates_denial(self) -> bool:
        now = time.monotonic()
        denied_at = self._denied_at = self._denied_at or now
        return self._accepted and now - denied_at < self._denial_seconds


def _problem(status: int, data: bytes) -> Rejected:
    try:
        problem = _json.decode(data)
        return Rejected(status, problem["code"], problem["detail"])
    except (ValueError, KeyError, TypeError):
        return Rejected(status, "", data[:1000].decode(errors="replace"))


def _is_denial(problem: Rejected, header: str | None) -> bool:
    """A separate console responds with 400 if the nodes deny its own certificate."""
    if problem.status == 400 and header is None:
        # Consoles before release 0.8.0 send only the message.
        return re.match(r"status 400: [\w.-]+ is not authorized: ", str(problem)) is not None
    return problem.status in (401, 403) or header == "true"


def _is_final(problem: Rejected) -> bool:
    if problem.status == 404:
        # A proxy without a backend, or a console of an older release, does not know the route.
        return problem.code not in ("", "NOT_FOUND")
    return problem.status < 500 and problem.status not in (408, 429)
