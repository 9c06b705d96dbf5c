"""A worker for the task `count-words`, whose input is {"pages": ["...", ...]} and whose result is a number."""

import logging
import os
import time

from raftoral import Task, TaskError, Worker

logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(message)s")

worker = Worker(
    os.environ.get("RAFTORAL_CONSOLES", "http://127.0.0.1:7180").split(","),
    token=os.environ.get("RAFTORAL_TOKEN"),
    ca_file=os.environ.get("RAFTORAL_CA_FILE"),
    lease_seconds=float(os.environ.get("RAFTORAL_LEASE_SECONDS", 10)),
)


@worker.task("count-words")
def count_words(task: Task) -> int:
    pages = task.input["pages"]
    if not pages:
        raise TaskError("the document has no pages", retryable=False)
    # A retry resumes after the last page that an earlier attempt reported.
    done, words = task.progress or (0, 0)
    logging.info("Counting %s from page %d, attempt %d", task.workflow, done, task.attempt)
    for page in pages[done:]:
        task.check()
        time.sleep(0.1)  # Stands for real work.
        done, words = done + 1, words + len(page.split())
        task.report([done, words])
    return int(words)


if __name__ == "__main__":
    worker.run()
