package io.raftoral.compatibility;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.metrics.RaftoralMetrics;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * Lists a node's meters, one per line, such as {@code raftoral.log.size gauge in bytes by cluster,
 * node}.
 */
final class Meters {
  /** The prefix of every line. */
  static final String NAME = "raftoral.";

  private Meters() {}

  /** Prints the meters of the release on the class path. */
  public static void main(String[] args) throws IOException {
    all(Files.createTempDirectory("meters")).forEach(System.out::println);
  }

  /** Starts a node in the directory, and lists its meters. */
  static List<String> all(Path directory) {
    SimpleMeterRegistry registry = new SimpleMeterRegistry();
    try (RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            .start()) {
      new RaftoralMetrics(node).bindTo(registry);
      return registry.getMeters().stream()
          .map(Meters::line)
          .filter(line -> line.startsWith(NAME))
          .distinct()
          .sorted()
          .toList();
    }
  }

  private static String line(Meter meter) {
    Meter.Id id = meter.getId();
    String unit = id.getBaseUnit() == null ? "" : " in " + id.getBaseUnit();
    return id.getName()
        + " "
        + id.getType().name().toLowerCase(Locale.ROOT)
        + unit
        + " by "
        + id.getTags().stream().map(Tag::getKey).collect(Collectors.joining(", "));
  }
}
