import unittest
from decimal import Decimal

from raftoral import Client, Rejected, Unavailable, WorkflowFailed
from scripted_console import ScriptedConsole, problem


class ClientTest(unittest.TestCase):
    def setUp(self) -> None:
        self.first, self.second = ScriptedConsole(), ScriptedConsole()
        self.addCleanup(self.first.close)
        self.addCleanup(self.second.close)
        self.client = Client([self.first.url, self.second.url], timeout_seconds=180)

    def test_a_request_is_repeated_at_the_next_console_with_the_same_key(self) -> None:
        self.first.script("paid", (502, "Bad Gateway"))
        self.client.signal("a/ü", "paid", 1)
        request = self.first.next("paid")
        self.assertEqual(request.path, "/api/v1/runs/a%2F%C3%BC/signals/paid")
        self.assertTrue(request.key)
        self.assertEqual(self.second.next("paid"), request)

    def test_a_decision_about_a_step_names_the_step_and_its_request(self) -> None:
        self.client.retry_step("a", "charge", request_id="once")
        self.client.fail_step("a", "charge", request_id="once")
        for route in ("retry-step", "fail-step"):
            request = self.first.next(route)
            self.assertEqual(request.path, f"/api/v1/runs/a/{route}")
            self.assertEqual((request.body, request.key), ({"step": "charge"}, "once"))

    def test_the_warning_of_a_retry_is_logged(self) -> None:
        self.first.script("retry-step", (200, {"keyWarning": "retry may charge twice"}))
        with self.assertLogs("raftoral.client", "WARNING") as logs:
            self.client.retry_step("a")
        self.assertIn("may charge twice", logs.output[0])

    def test_a_rejection_is_not_repeated(self) -> None:
        self.first.script("paid", problem(404, "UNKNOWN_WORKFLOW"))
        with self.assertRaises(Rejected) as raised:
            self.client.signal("a", "paid")
        self.assertEqual(raised.exception.code, "UNKNOWN_WORKFLOW")

    def test_retries_end_at_the_timeout(self) -> None:
        self.first.script("paid", *[problem(503, "NO_LEADER")] * 9)
        with self.assertRaises(Unavailable):
            Client(self.first.url, timeout_seconds=0.2).signal("a", "paid")

    def test_an_unanswered_update_names_the_request_id_that_repeats_it(self) -> None:
        self.first.script("add", *[problem(503, "NO_LEADER")] * 9)
        with self.assertRaises(Unavailable) as raised:
            Client(self.first.url, timeout_seconds=0.2).update("a", "add", 1)
        self.assertIn(f"request_id={self.first.next('add').key!r}", str(raised.exception))

    def test_the_placeholder_of_an_encrypted_value_causes_a_warning(self) -> None:
        placeholder = "encrypted (key k1, 46 bytes)"
        for route in ("result", "add", "runs", "size"):
            self.first.script(route, (200, {"status": "COMPLETED", "result": placeholder, "answer": placeholder}))
        for call in (
            lambda: self.client.result("a"),
            lambda: self.client.update("a", "add"),
            lambda: self.client.start_and_update("basket", "a", None, "add"),
            lambda: self.client.query("a", "size"),
        ):
            self.assertWarnsRegex(RuntimeWarning, "--console-values", call)

    def test_result_waits_until_the_run_ends(self) -> None:
        running = (202, {"status": "RUNNING"})
        failed = (200, {"status": "FAILED", "failure": {"type": "Oops", "message": None, "trace": None}})
        self.first.script("result", running, running, (200, {"status": "COMPLETED", "result": 0.1}), failed)
        with self.assertRaises(TimeoutError):
            self.client.result("a", timeout_seconds=0)
        self.assertEqual(self.client.result("a"), Decimal("0.1"))
        with self.assertRaisesRegex(WorkflowFailed, "FAILED: Oops"):
            self.client.result("b")
