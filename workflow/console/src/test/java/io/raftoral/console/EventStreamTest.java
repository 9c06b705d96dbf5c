package io.raftoral.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EventStreamTest {
  /** The queue and batch pages subscribe to this topic alone, and show "Connecting" until they receive something. */
  @Test
  void aStreamWithoutEventsConfirmsTheConnectionBeforeItsFirstHeartbeat(@TempDir Path directory) throws IOException, InterruptedException {
    try (TestConsole console = TestConsole.open(directory, List.of());
        Stream<String> lines = console.lines("/events?topic=batches")) {
      assertThat(lines.findFirst()).hasValue(": connected");
    }
  }
}
