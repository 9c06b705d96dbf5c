from __future__ import annotations

import itertools
import unittest

from raftoral import Change, Client, Rejected, WorkflowFailed
from scripted_console import ScriptedConsole, problem

COMPLETED = {"status": "COMPLETED", "failure": None}


def page(cursor: str, values: str, end: object = None) -> tuple[int, object]:
    """Each letter is a value. Capitals were copied by a restart, whose first value is A."""
    changes = [{"value": each, "cursor": each, "restarted": each == "A", "copied": each.isupper()} for each in values]
    return 200, {"changes": changes, "cursor": cursor, "end": end}


class WatchTest(unittest.TestCase):
    def setUp(self) -> None:
        self.console = ScriptedConsole()
        self.addCleanup(self.console.close)
        self.client = Client(self.console.url, timeout_seconds=180)

    def query(self) -> str:
        return self.console.next("changes").path.split("?")[1]

    def test_a_watch_has_a_cursor_before_it_is_iterated_and_retries_with_it(self) -> None:
        self.console.script("changes", page("1", ""), problem(429, "OVERLOADED"), page("2", "A", COMPLETED))
        changes = self.client.watch("w", "v", "latest")
        self.assertEqual(self.query(), "after=latest&waitSeconds=0")
        self.assertEqual(list(changes), [Change("A", "A", True)])
        self.assertEqual([self.query(), self.query()], ["after=1&waitSeconds=20"] * 2)

    def test_a_failure_follows_the_last_value(self) -> None:
        failed = {"status": "FAILED", "failure": {"type": "Oops", "message": None, "trace": None}}
        self.console.script("changes", page("1", "a"), page("1", "", failed))
        changes = self.client.watch("w", "v")
        self.assertEqual(next(changes).value, "a")
        self.assertRaisesRegex(WorkflowFailed, "FAILED: Oops", next, changes)

    def test_only_the_last_copy_of_each_restart_is_tested_wherever_the_pages_end(self) -> None:
        tested: list[str] = []

        def never(value: str) -> bool:
            tested.append(value)
            return False

        values = "cABCABdAB"
        for i, j in itertools.combinations_with_replacement(range(len(values) + 1), 2):
            tested.clear()
            pages = page("1", values[:i]), page("2", values[i:j]), page("3", values[j:], COMPLETED)
            self.console.script("changes", *pages)
            with self.assertRaises(Rejected) as raised:
                self.client.await_value("w", "v", never)
            self.assertEqual(("".join(tested), raised.exception.code), ("cCBdB", "RUN_ENDED"))

    def test_a_timeout_of_zero_tests_the_last_value(self) -> None:
        self.console.script("changes", page("1", "B"), page("1", ""), page("1", "a"))
        self.assertEqual(self.client.await_value("w", "v", lambda value: True, 0), "B")
        self.assertRaises(TimeoutError, self.client.await_value, "w", "v", lambda value: False, 0)

    def test_a_wait_starts_with_the_settled_value_unless_the_console_is_older(self) -> None:
        self.console.script("changes", problem(400, "BAD_REQUEST"), page("1", "a"))
        self.assertEqual(self.client.await_value("w", "v", lambda value: True), "a")
        self.assertEqual([self.query(), self.query()], ["after=settled&waitSeconds=0", "after=latest&waitSeconds=0"])
