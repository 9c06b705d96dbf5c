package io.raftoral.examples.manual;

import io.raftoral.workflow.Change;
import io.raftoral.workflow.TypedRun;
import java.time.Duration;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/** The manual's examples of watches. */
class WatchesPage {
  String await(TypedRun<?, ?> run, Duration timeout) {
    String status =
        run.awaitValue("status", String.class, Set.of("PAID", "SHIPPED")::contains, timeout);
    return status;
  }

  void follow(TypedRun<?, ?> run, String lastCursor, BiConsumer<String, String> page) {
    try (Stream<Change<String>> changes = run.watch("status", String.class, lastCursor)) {
      changes.forEach(change -> page.accept(change.cursor(), change.value()));
    }
  }
}
