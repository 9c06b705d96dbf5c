package io.raftoral.simulation.cluster;

import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.server.CommandContext;
import io.raftoral.server.ContextAwareStateMachine;
import io.raftoral.simulation.cluster.KvState.KvCommand;
import io.raftoral.simulation.linearizability.Register.Input;
import io.raftoral.simulation.linearizability.Register.Output;
import io.raftoral.simulation.world.SimRandom;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The key-value state machine that simulated {@code RaftServer}s replicate, in place of a user's
 * state machine. Each server randomly keeps its registers ({@link KvState}) in memory or on disk,
 * and takes blocking or concurrent snapshots, which sometimes fail. Every applied command is
 * reported to the {@link ServerLedger} for checking.
 */
final class ServerRegisters implements ContextAwareStateMachine {
  private final SimCluster cluster;
  private final ServerLedger ledger;
  private final int node;
  private final ServerWorkload.ServerDisk disk;
  private final SimRandom random;
  private final boolean concurrentSnapshots;
  private final double snapshotFailureChance;
  private KvState state = new KvState();
  private long sequence;

  /** A hash of all applied commands and their contexts, in order. */
  private long historyHash;

  /** The result of a command or query, and the sequence number of the state that produced it. */
  record RegisterResult(Output output, long sequence) {
    byte[] encode(int paddingBytes) {
      return ByteBuffer.allocate(17 + paddingBytes)
          .putLong(output.value())
          .put((byte) (output.ok() ? 1 : 0))
          .putLong(sequence)
          .array();
    }

    static RegisterResult decode(byte[] bytes) {
      ByteBuffer in = ByteBuffer.wrap(bytes);
      return new RegisterResult(new Output(in.getLong(), in.get() == 1), in.getLong());
    }
  }

  /** The only snapshot failure that a run tolerates. */
  static final class InjectedSnapshotFailure extends IOException {
    private static final long serialVersionUID = 1L;
  }

  ServerRegisters(
      SimCluster cluster,
      ServerLedger ledger,
      int node,
      ServerWorkload.ServerDisk disk,
      SimRandom random) {
    this.cluster = cluster;
    this.ledger = ledger;
    this.node = node;
    this.disk = disk;
    this.random = random;
    concurrentSnapshots = random.chance(0.5);
    snapshotFailureChance = random.pick(0.0, 0.0, 0.0, 0.2);
    if (disk.applicationState.length > 0) {
      decode(disk.applicationState);
    }
  }

  /** Returns the log index that is encoded in a command's sequence number. */
  static long indexOf(long sequence) {
    return sequence >> 16;
  }

  static long firstSequenceOf(long index) {
    return index << 16;
  }

  /**
   * Returns a digest of the state after a log entry; 0 while an on-disk state is ahead of that
   * entry.
   */
  long digestAt(long index) {
    return indexOf(sequence) > index ? 0 : (state.digest() + historyHash) | 1;
  }

  @Override
  public byte[] apply(byte[] bytes, CommandContext context) {
    KvCommand command = KvCommand.decode(bytes);
    ledger.applied(node, command, context);
    sequence = context.sequence();
    historyHash =
        SimRandom.mix(
            SimRandom.mix(historyHash + sequence)
                + context.time().toEpochMilli() * 31
                + context.term());
    Output output = new Output(0, true);
    if (!(command.input() instanceof Input.Read)) {
      // The registers skip duplicates themselves, because a client may retry after its request ID
      // has expired. The ledger reports any other duplicate as a violation.
      KvState.Applied applied = state.apply(command);
      output = applied.answer();
      if (!applied.duplicate()) {
        cluster
            .clients()
            .placed(SimCluster.GROUP, command, indexOf(sequence), (int) (sequence & 0xffff));
      }
    }
    if (disk.holdsApplicationState && random.chance(0.2)) {
      disk.applicationState = encode();
    }
    return new RegisterResult(output, sequence).encode(command.sequence() % 8 == 0 ? 300 : 0);
  }

  @Override
  public byte[] query(byte[] key) {
    return new RegisterResult(
            new Output(state.value(ByteBuffer.wrap(key).getInt()), true), sequence)
        .encode(0);
  }

  @Override
  public OptionalLong flush() {
    if (!disk.holdsApplicationState) {
      return OptionalLong.empty();
    }
    disk.applicationState = encode();
    return OptionalLong.of(sequence);
  }

  @Override
  public Optional<SnapshotWriter> captureSnapshot() {
    if (!concurrentSnapshots) {
      return Optional.empty();
    }
    byte[] copy = encode();
    return Optional.of(out -> write(copy, out));
  }

  @Override
  public void writeSnapshot(OutputStream out) throws IOException {
    write(encode(), out);
  }

  private void write(byte[] bytes, OutputStream out) throws IOException {
    if (!cluster.healed() && random.chance(snapshotFailureChance)) {
      throw new InjectedSnapshotFailure();
    }
    out.write(bytes);
  }

  @Override
  public void restore(InputStream in) throws IOException {
    decode(in.readAllBytes());
  }

  private byte[] encode() {
    byte[] registers = state.encode();
    return ByteBuffer.allocate(16 + registers.length)
        .putLong(sequence)
        .putLong(historyHash)
        .put(registers)
        .array();
  }

  private void decode(byte[] bytes) {
    sequence = ByteBuffer.wrap(bytes).getLong(0);
    historyHash = ByteBuffer.wrap(bytes).getLong(8);
    state = KvState.decode(SnapshotMetadata.EMPTY, Arrays.copyOfRange(bytes, 16, bytes.length));
  }
}
