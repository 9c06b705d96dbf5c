package io.raftoral.simulation.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.raftoral.server.CommandContext;
import io.raftoral.server.RaftStateMachine;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongUnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One step of a {@link ServerSimulation}: a request, a fault, or the passage of time. Servers are
 * numbered from 1.
 *
 * <p>A step does not wait for its request to complete or its fault to end. Any list of steps is
 * valid, so a property-based testing library can generate and shrink lists freely: a step that
 * addresses a server that is down does nothing.
 */
public final class ServerStep {
  enum Kind {
    SUBMIT,
    READ,
    READ_OWN_WRITE,
    CRASH,
    POWER_CUT,
    PARTITION,
    ADVANCE
  }

  final Kind kind;
  final List<Integer> servers;
  final Duration duration;
  private final byte[] payload;
  private final @Nullable CommandContext context;

  /** Set only in a {@link #readOwnWrite}. */
  final @Nullable OwnRead ownRead;

  record OwnRead(ServerStep read, LongUnaryOperator minSequence) {}

  private ServerStep(Kind kind, List<Integer> servers, byte[] payload, Duration duration) {
    this(kind, servers, payload, duration, null, null);
  }

  private ServerStep(
      Kind kind,
      List<Integer> servers,
      byte[] payload,
      Duration duration,
      @Nullable CommandContext context,
      @Nullable OwnRead ownRead) {
    if (duration.isNegative() || duration.compareTo(Duration.ofHours(1)) > 0) {
      throw new IllegalArgumentException(
          "a step lasts from zero to one hour, but this one " + duration);
    }
    this.kind = kind;
    this.servers = servers;
    this.payload = payload.clone();
    this.duration = duration;
    this.context = context;
    this.ownRead = ownRead;
  }

  /** Submits a command to a server. */
  public static ServerStep submit(int server, byte[] command) {
    return new ServerStep(Kind.SUBMIT, List.of(server), command, Duration.ZERO);
  }

  /** Reads from a server. */
  public static ServerStep read(int server, byte[] query) {
    return new ServerStep(Kind.READ, List.of(server), query, Duration.ZERO);
  }

  /**
   * Submits a command, and then reads with {@code readLocal}, as a client that expects to see its
   * own write. The step runs alone, so the history is linearizable only if the read sees the write.
   *
   * @param minSequence returns the read's {@code minSequence}, given the {@code appliedSequence()}
   *     of the server that has completed the command
   */
  public static ServerStep readOwnWrite(
      int server, byte[] command, int reader, byte[] query, LongUnaryOperator minSequence) {
    OwnRead read = new OwnRead(read(reader, query), minSequence);
    return new ServerStep(
        Kind.READ_OWN_WRITE, List.of(server, reader), command, Duration.ZERO, null, read);
  }

  /** Kills a server's process, and restarts it with a new state machine after {@code downtime}. */
  public static ServerStep crash(int server, Duration downtime) {
    return new ServerStep(Kind.CRASH, List.of(server), new byte[0], downtime);
  }

  /** Crashes a server together with its machine, which may lose log writes that were not synced. */
  public static ServerStep powerCut(int server, Duration downtime) {
    return new ServerStep(Kind.POWER_CUT, List.of(server), new byte[0], downtime);
  }

  /** Disconnects {@code servers} from all the others. Partitions may overlap. */
  public static ServerStep partition(Set<Integer> servers, Duration duration) {
    return new ServerStep(
        Kind.PARTITION, servers.stream().sorted().toList(), new byte[0], duration);
  }

  /** Advances virtual time. */
  public static ServerStep advance(Duration duration) {
    return new ServerStep(Kind.ADVANCE, List.of(), new byte[0], duration);
  }

  /** Returns whether this step is a {@link #read}. */
  public boolean isRead() {
    return kind == Kind.READ;
  }

  /**
   * Returns the context in which the command was applied. It is present for the commands in the
   * {@link ServerHistory} of a state machine that uses contexts.
   */
  public Optional<CommandContext> context() {
    return Optional.ofNullable(context);
  }

  ServerStep withContext(CommandContext applied) {
    return new ServerStep(kind, servers, payload, duration, applied, ownRead);
  }

  byte[] applyTo(RaftStateMachine machine) {
    return context == null ? machine.apply(payload()) : machine.apply(payload(), context);
  }

  boolean isRequest() {
    return kind == Kind.SUBMIT || kind == Kind.READ || kind == Kind.READ_OWN_WRITE;
  }

  /** Returns the command or the query; empty for other steps. */
  public byte[] payload() {
    return payload.clone();
  }

  @Override
  public String toString() {
    String time = duration.toMillis() + " ms";
    return switch (kind) {
      case SUBMIT -> "submit(" + servers.getFirst() + ", " + show(payload) + ")";
      case READ -> "read(" + servers.getFirst() + ", " + show(payload) + ")";
      case READ_OWN_WRITE ->
          submit(servers.getFirst(), payload) + ", then a local " + requireNonNull(ownRead).read();
      case CRASH -> "crash(" + servers.getFirst() + ", " + time + ")";
      case POWER_CUT -> "powerCut(" + servers.getFirst() + ", " + time + ")";
      case PARTITION -> "partition(" + servers + ", " + time + ")";
      case ADVANCE -> "advance(" + time + ")";
    };
  }

  /** Shows printable ASCII as a string, and anything else in hexadecimal. */
  static String show(byte[] bytes) {
    boolean printable =
        IntStream.range(0, bytes.length).allMatch(i -> bytes[i] >= ' ' && bytes[i] <= '~');
    return printable
        ? "\"" + new String(bytes, UTF_8) + "\""
        : "0x" + HexFormat.of().formatHex(bytes);
  }
}
