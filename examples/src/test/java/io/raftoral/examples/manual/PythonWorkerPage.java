package io.raftoral.examples.manual;

import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Workflow;
import java.time.Duration;
import java.util.List;

/** The examples of examples/python/README.md. */
interface PythonWorkerPage {
  record Book(List<String> pages) {}

  static final TaskType<Book, Integer> COUNT_WORDS =
      TaskType.of("count-words", Book.class, Integer.class)
          .withRetry(RetryPolicy.exponential(5, Duration.ofSeconds(1)));

  default int count(Book book) {
    int words = Workflow.task(COUNT_WORDS, book).withTimeout(Duration.ofMinutes(2)).call();
    return words;
  }
}
