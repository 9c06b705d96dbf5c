package io.raftoral.workflow.internal.node;

import static io.raftoral.workflow.internal.node.CatchUpProcess.LOG_BYTES;
import static io.raftoral.workflow.internal.node.CatchUpProcess.RESULT;
import static io.raftoral.workflow.internal.node.CatchUpProcess.STATE_BYTES;
import static io.raftoral.workflow.internal.node.CatchUpProcess.TRANSFER_BYTES_PER_SECOND;
import static io.raftoral.workflow.internal.node.CatchUpProcess.VALUE_BYTES;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * On three processes, a wiped follower catches up from one snapshot under continuous writes. The
 * state has 2 GiB, or {@code -Draftoral.catchup.mib}, and the test needs about six times as much
 * disk space.
 */
@Timeout(1_800)
class CatchUpIT {
  private static final List<String> NAMES = List.of("n1", "n2", "n3");

  /**
   * Limits writes to an eighth of the snapshot transfer rate. While 2 GiB are transferred, the log
   * then grows by 32 times its compaction threshold.
   */
  private static final long WRITE_INTERVAL_MICROS =
      8_000_000L * VALUE_BYTES / TRANSFER_BYTES_PER_SECOND;

  @TempDir Path root;
  private final Map<String, String> addresses = new TreeMap<>();
  private final Map<String, Process> processes = new ConcurrentHashMap<>();

  @AfterEach
  void killProcesses() {
    List.copyOf(processes.keySet()).forEach(this::kill);
  }

  @Test
  void wipedServerCatchesUp() throws IOException {
    wipeAndCatchUp("server");
  }

  @Test
  void wipedWorkflowNodeCatchesUp() throws IOException {
    wipeAndCatchUp("workflow");
  }

  private void wipeAndCatchUp(String kind) throws IOException {
    NAMES.forEach(name -> addresses.put(name, "127.0.0.1:" + FreePorts.next()));
    for (String name : NAMES) {
      start(kind, name);
    }
    sendCommand(leader(), "fill");
    String leader = leader();
    // A follower that fell behind during the fill would leave an older, smaller snapshot to reuse.
    long indexAfterFill = queryNumber(leader, "applied");
    eventually()
        .until(
            () -> NAMES.stream().allMatch(name -> queryNumber(name, "applied") >= indexAfterFill));
    List<String> followers = NAMES.stream().filter(name -> !name.equals(leader)).toList();
    String wiped = followers.getFirst();
    kill(wiped);
    try (Stream<Path> files = Files.walk(root.resolve(wiped))) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }

    start(kind, wiped);
    awaitCatchUpUnderLoad(leader, wiped);
    assertThat(queryNumber(leader, "abandoned")).isZero();

    // Only the wiped follower can now complete a quorum.
    kill(followers.getLast());
    sendCommand(wiped, "write");
    eventually()
        .untilAsserted(() ->
            assertThat(sendCommand(wiped, "digest"))
                .isEqualTo(sendCommand(leader, "digest"))
                .isNotEmpty());
    assertThat(eventually().until(() -> queryNumber(wiped, "installed"), count -> count > 0))
        .isEqualTo(1);
  }

  private void awaitCatchUpUnderLoad(String leader, String wiped) {
    long startNanos = System.nanoTime();
    AtomicLong written = new AtomicLong();
    AtomicLong maxHeldLogBytes = new AtomicLong();
    try (ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor()) {
      Future<?> load =
          executor.scheduleAtFixedRate(
              () -> {
                sendCommand(leader, "write");
                written.addAndGet(VALUE_BYTES);
              },
              0,
              WRITE_INTERVAL_MICROS,
              TimeUnit.MICROSECONDS);
      eventually()
          .until(() -> {
            if (load.isDone()) {
              throw new AssertionError("a write failed", load.exceptionNow());
            }
            long heldLogBytes = queryNumber(leader, "held");
            maxHeldLogBytes.accumulateAndGet(heldLogBytes, Math::max);
            return heldLogBytes == 0
                && queryNumber(leader, "applied") <= queryNumber(wiped, "applied");
          });
    }
    System.out.printf(
        "Caught up with %d MiB in %d s; %d MiB written meanwhile, at most %d MiB of log held%n",
        STATE_BYTES >> 20,
        TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos),
        written.get() >> 20,
        maxHeldLogBytes.get() >> 20);
    assertThat(maxHeldLogBytes)
        .as("log held beyond the retained tail")
        .hasValueGreaterThan(2 * LOG_BYTES);
  }

  private static ConditionFactory eventually() {
    return await().atMost(Duration.ofMinutes(10)).pollInterval(Duration.ofMillis(250));
  }

  private String leader() {
    return eventually()
        .until(
            () ->
                NAMES.stream()
                    .filter(name -> sendCommand(name, "leads").equals("true"))
                    .findFirst(),
            Optional::isPresent)
        .orElseThrow();
  }

  private long queryNumber(String name, String operation) {
    return (long) Double.parseDouble(sendCommand(name, operation));
  }

  private String sendCommand(String name, String operation) {
    Process process = Objects.requireNonNull(processes.get(name));
    synchronized (process) {
      try {
        process.outputWriter(UTF_8).append(operation).append('\n').flush();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      return process
          .inputReader(UTF_8)
          .lines()
          .filter(line -> line.startsWith(RESULT))
          .findFirst()
          .orElseThrow(() -> new IllegalStateException(name + " exited during " + operation))
          .substring(RESULT.length());
    }
  }

  private void start(String kind, String name) throws IOException {
    String peers =
        NAMES.stream()
            .map(peer -> peer + "=" + addresses.get(peer))
            .collect(Collectors.joining(","));
    processes.put(
        name,
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx512m",
                "-XX:+UseSerialGC",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-Djava.io.tmpdir=" + root,
                "-Draftoral.catchup.mib=" + (STATE_BYTES >> 20),
                "-cp",
                System.getProperty("java.class.path"),
                CatchUpProcess.class.getName(),
                kind,
                name,
                addresses.get(name),
                root.resolve(name).toString(),
                peers)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start());
  }

  private void kill(String name) {
    Objects.requireNonNull(processes.remove(name)).destroyForcibly().onExit().join();
  }
}
