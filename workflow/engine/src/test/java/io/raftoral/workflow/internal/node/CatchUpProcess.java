package io.raftoral.workflow.internal.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.raftoral.server.CommandContext;
import io.raftoral.server.ContextAwareStateMachine;
import io.raftoral.server.RaftServer;
import io.raftoral.server.RaftServerMetrics;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.metrics.RaftoralMetrics;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/**
 * A server or workflow node for {@link CatchUpIT}. It reads one operation per line, and prints each
 * result.
 */
final class CatchUpProcess {
  static final String RESULT = "result ";
  static final int VALUE_BYTES = 256 << 10;
  static final long STATE_BYTES = Long.getLong("raftoral.catchup.mib", 2048) << 20;
  static final long LOG_BYTES = Math.max(1 << 20, STATE_BYTES / 256);

  /**
   * The snapshot transfer rate. It scales with the state, and equals the product's default at 2
   * GiB.
   */
  static final long TRANSFER_BYTES_PER_SECOND = Math.max(8 << 20, STATE_BYTES / 32);

  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration REQUEST_TIMEOUT = Duration.ofMinutes(2);
  private static final WorkflowType<String, Integer> STORE =
      WorkflowType.of("store", 1, String.class, Integer.class, (_, value) -> value.length());

  private CatchUpProcess() {}

  /** Arguments: {@code server} or {@code workflow}, name, address, directory and peers. */
  public static void main(String[] arguments) throws Exception {
    Path directory = Files.createDirectories(Path.of(arguments[3]));
    if (arguments[0].equals("server")) {
      runServer(arguments[1], arguments[2], directory, arguments[4]);
    } else {
      runWorkflowNode(arguments[1], arguments[2], directory, arguments[4]);
    }
  }

  private static void runServer(String name, String address, Path directory, String peers)
      throws Exception {
    AppendOnlyFile state = new AppendOnlyFile(directory.resolve("values"));
    try (RaftServer server =
        RaftServer.builder(name)
            .listen(address)
            .peers(peers)
            .dataDir(directory.resolve("raft"))
            .stateMachine(state)
            .electionTimeout(ELECTION_TIMEOUT)
            .requestTimeout(REQUEST_TIMEOUT)
            .snapshotThresholdBytes(LOG_BYTES)
            .snapshotTransferBytesPerSecond(TRANSFER_BYTES_PER_SECOND)
            .start()) {
      MeterRegistry meters = new SimpleMeterRegistry();
      new RaftServerMetrics(server).bindTo(meters);
      serve(
          Map.of(
              "leads", () -> server.status().isLeader(),
              "write", () -> server.submit(randomBytes(VALUE_BYTES)).join().length,
              "applied", () -> server.status().appliedIndex(),
              "installed", state.restores::get,
              "held", () -> meters.get("raftoral.server.log.held.bytes").gauge().value(),
              "abandoned",
                  () -> meters.get("raftoral.server.snapshots.abandoned").functionCounter().count(),
              "digest",
                  () ->
                      state.checksum(
                          Long.parseLong(new String(server.read(new byte[0]).join(), UTF_8)))));
    }
  }

  private static void runWorkflowNode(String name, String address, Path directory, String peers)
      throws Exception {
    try (RaftoralNode node =
        Raftoral.node(name)
            .listen(address)
            .peers(peers)
            .dataDir(directory)
            .register(STORE)
            .electionTimeout(ELECTION_TIMEOUT)
            .clientTimeout(REQUEST_TIMEOUT)
            .logBytes(LOG_BYTES)
            .snapshotTransferBytesPerSecond(TRANSFER_BYTES_PER_SECOND)
            .start()) {
      MeterRegistry meters = new SimpleMeterRegistry();
      new RaftoralMetrics(node).bindTo(meters);
      serve(
          Map.of(
              "leads", () -> node.health().leads(),
              "write",
                  () ->
                      node.client()
                          .start(
                              STORE,
                              UUID.randomUUID().toString(),
                              Base64.getEncoder().encodeToString(randomBytes(VALUE_BYTES / 4 * 3)))
                          .result(),
              "applied", () -> node.health().appliedIndex(),
              "installed",
                  () -> meters.get("raftoral.raft.snapshots.installed").functionCounter().count(),
              "held", () -> meters.get("raftoral.raft.log.held").gauge().value(),
              "abandoned",
                  () -> meters.get("raftoral.raft.snapshots.abandoned").functionCounter().count(),
              "digest", () -> node.status().stateDigest()));
    }
  }

  private static void serve(Map<String, Callable<Object>> operations) throws Exception {
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      Object result =
          line.equals("fill")
              ? fill(Objects.requireNonNull(operations.get("write")))
              : Objects.requireNonNull(operations.get(line)).call();
      System.out.println(RESULT + result);
    }
  }

  private static int fill(Callable<Object> write) throws Exception {
    int writes = Math.toIntExact(STATE_BYTES / VALUE_BYTES);
    try (ExecutorService writers = Executors.newFixedThreadPool(16)) {
      for (Future<Object> result : writers.invokeAll(Collections.nCopies(writes, write))) {
        result.get();
      }
    }
    return writes;
  }

  private static byte[] randomBytes(int length) {
    byte[] bytes = new byte[length];
    ThreadLocalRandom.current().nextBytes(bytes);
    return bytes;
  }

  /**
   * Stores each command followed by its sequence number. It always starts empty, so it needs no
   * crash recovery.
   */
  private static final class AppendOnlyFile implements ContextAwareStateMachine {
    final AtomicInteger restores = new AtomicInteger();
    private final RandomAccessFile file;
    private long length;

    AppendOnlyFile(Path path) throws IOException {
      file = new RandomAccessFile(path.toFile(), "rw");
    }

    @Override
    public byte[] apply(byte[] command, CommandContext context) {
      try {
        file.write(command);
        file.writeLong(context.sequence());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      length += command.length + Long.BYTES;
      return new byte[0];
    }

    @Override
    public byte[] query(byte[] query) {
      return Long.toString(length).getBytes(UTF_8);
    }

    @Override
    public OptionalLong flush() throws IOException {
      if (length == 0) {
        return OptionalLong.of(0);
      }
      file.getFD().sync();
      file.seek(length - Long.BYTES);
      return OptionalLong.of(file.readLong());
    }

    @Override
    public Optional<SnapshotWriter> captureSnapshot() {
      long captured = length;
      return Optional.of(out -> copy(captured, out));
    }

    @Override
    public void writeSnapshot(OutputStream out) throws IOException {
      copy(length, out);
    }

    @Override
    public void restore(InputStream in) throws IOException {
      file.setLength(0);
      length = in.transferTo(Channels.newOutputStream(file.getChannel()));
      restores.incrementAndGet();
    }

    long checksum(long bytes) throws IOException {
      CRC32C checksum = new CRC32C();
      copy(bytes, new CheckedOutputStream(OutputStream.nullOutputStream(), checksum));
      return checksum.getValue();
    }

    private void copy(long bytes, OutputStream out) throws IOException {
      for (long position = 0; position < bytes; ) {
        position +=
            file.getChannel().transferTo(position, bytes - position, Channels.newChannel(out));
      }
    }
  }
}
