package io.raftoral.benchmarks.compare;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A system in one configuration.
 *
 * @param name the name on the command line and in result files
 * @param title the name in tables and charts
 * @param variant the value of {@link TrialPlan#variant}
 * @param mainClass the class that runs its trial
 * @param description a description of its replication and durability
 */
public record SystemSetup(
    String name,
    String title,
    ComparedOperation operation,
    String variant,
    String mainClass,
    String description) {

  private static final String PACKAGE = "io.raftoral.benchmarks.";
  private static final String PEERS = PACKAGE + "peers.";

  /** All systems that can be compared, from the table in {@code systems.txt}. */
  public static final List<SystemSetup> ALL = readTable();

  private static List<SystemSetup> readTable() {
    try (InputStream table = SystemSetup.class.getResourceAsStream("systems.txt")) {
      String rows = new String(table.readAllBytes(), StandardCharsets.UTF_8);
      return rows.lines().filter(row -> !row.startsWith("#")).map(SystemSetup::parse).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static SystemSetup parse(String row) {
    String[] cells = row.split(" *\\| *", -1);
    ComparedOperation operation = ComparedOperation.valueOf(cells[2]);
    return new SystemSetup(cells[0], cells[1], operation, cells[3], PACKAGE + cells[4], cells[5]);
  }

  /** Looks up a setup by name, or throws {@link IllegalArgumentException}. */
  public static SystemSetup named(String name) {
    return ALL.stream()
        .filter(each -> each.name().equals(name.toLowerCase(Locale.ROOT)))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "unknown system \""
                    + name
                    + "\"; valid systems are "
                    + String.join(", ", ALL.stream().map(SystemSetup::name).toList())));
  }

  public boolean isRaftoral() {
    return name.startsWith("raftoral");
  }

  /** Returns its module under {@code benchmarks/peers}, or null if it is in this module. */
  @Nullable String peer() {
    return mainClass.startsWith(PEERS)
        ? mainClass.substring(PEERS.length(), mainClass.lastIndexOf('.'))
        : null;
  }
}
