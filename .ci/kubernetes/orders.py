"""Places orders through the Service, and checks that none is lost."""
import collections
import concurrent.futures
import contextlib
import itertools
import threading
import time

from cluster import PATIENCE, api, call, say


class Orders:
    def __init__(self):
        self.receipts = {}
        self.retries = collections.Counter()
        self.numbers = itertools.count()
        self.connect()

    def connect(self):
        self.service = api("services/shop")["spec"]["clusterIP"]

    def request(self, method, path):
        """Retries as a customer would: after a 503, or without a response."""
        deadline = time.time() + PATIENCE
        while (response := call(self.service, 80, method, path))[0] in (0, 503) and time.time() < deadline:
            self.retries[response[0] or response[1]] += 1
            time.sleep(1)
        return response

    def place(self, order):
        """Returns how many seconds the order took."""
        start = time.time()
        status, receipt = self.request("PUT", f"/orders/{order}?cents=4200")
        assert status == 200, f"order {order}: {status} {receipt}"
        self.receipts[order] = receipt
        return time.time() - start

    def status(self, order):
        return self.request("GET", "/orders/" + order)

    def audit(self):
        for order, receipt in self.receipts.items():
            expected = "SHIPPED" if receipt.endswith(" L-" + order) else "PAID, LOOK FOR A LABEL"
            assert (found := self.status(order)) == (200, expected), f"order {order} was acknowledged as {receipt}, but is {found}"

    @contextlib.contextmanager
    def during(self, step):
        """Places one order per second during a step. Each must succeed, and all orders so far must exist afterwards."""
        say("-----", step)
        self.retries.clear()
        pool = concurrent.futures.ThreadPoolExecutor(16)
        placed, done = {}, threading.Event()

        def load():
            while not done.wait(1):
                order = f"o-{next(self.numbers)}"
                placed[order] = pool.submit(self.place, order)

        thread = threading.Thread(target=load, daemon=True)
        thread.start()
        yield
        done.set()
        thread.join()
        slowest = max(order.result() for order in placed.values())
        unlabelled = sum(" L-" not in self.receipts[order] for order in placed)
        self.audit()
        self.place(last := f"o-{next(self.numbers)}")
        assert self.receipts[last].endswith(" L-" + last), "no worker completes tasks"
        say(f"== {step}: {len(placed)} orders, none lost, {unlabelled} with an unknown label, slowest {slowest:.1f} s, retries {dict(self.retries)}")
