package io.raftoral.simulation.cluster;

import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.simulation.linearizability.Register;
import io.raftoral.simulation.linearizability.Register.Input;
import io.raftoral.simulation.linearizability.Register.Output;
import io.raftoral.simulation.world.SimRandom;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;

/**
 * The key-value state that the simulator replicates: numbered registers that each hold a long, and
 * the last command of each client session. A command is applied once, and a duplicate gets the
 * original response. The digest is updated incrementally.
 */
final class KvState {
  private record Session(long sequence, Output answer) {}

  /** The result of applying a command. */
  record Applied(Output answer, boolean duplicate) {}

  private final TreeMap<Integer, Long> registers = new TreeMap<>();
  private final TreeMap<Integer, Session> sessions = new TreeMap<>();
  private SnapshotMetadata applied = SnapshotMetadata.EMPTY;
  private long contentHash;

  SnapshotMetadata applied() {
    return applied;
  }

  long value(int key) {
    return registers.getOrDefault(key, 0L);
  }

  /** A digest over contents and sessions; the configuration is compared on its own. */
  long digest() {
    long h = SimRandom.mix(contentHash + applied.index() * 31 + applied.term());
    return h == 0 ? 1 : h;
  }

  Applied apply(KvCommand command) {
    Session session = sessions.get(command.client());
    if (session != null && session.sequence() >= command.sequence()) {
      return new Applied(session.answer(), true);
    }
    int key = command.input().key();
    long before = value(key);
    long after = Register.MODEL.stepUnknown(before, command.input());
    boolean ok = !(command.input() instanceof Register.Input.Cas cas) || cas.expected() == before;
    contentHash +=
        entryHash(key, after) - (registers.containsKey(key) ? entryHash(key, before) : 0);
    registers.put(key, after);
    Output answer = new Output(after, ok);
    contentHash +=
        entryHash(command.client(), command.sequence(), answer)
            - (session == null
                ? 0
                : entryHash(command.client(), session.sequence(), session.answer()));
    sessions.put(command.client(), new Session(command.sequence(), answer));
    return new Applied(answer, false);
  }

  void advance(long index, long term) {
    applied = new SnapshotMetadata(index, term, applied.confState());
  }

  void configure(long index, long term, ConfState configuration) {
    applied = new SnapshotMetadata(index, term, configuration);
  }

  private static long entryHash(int key, long value) {
    return SimRandom.mix(SimRandom.mix(key + 1L) ^ value);
  }

  private static long entryHash(int client, long sequence, Output answer) {
    return SimRandom.mix(
        SimRandom.mix(SimRandom.mix(client + 0x5e551L) ^ sequence)
            + answer.value() * 2
            + (answer.ok() ? 1 : 0));
  }

  /** Serializes the contents, without the snapshot metadata. */
  byte[] encode() {
    ByteBuffer bytes = ByteBuffer.allocate(8 + registers.size() * 12 + sessions.size() * 21);
    bytes.putInt(registers.size());
    for (Map.Entry<Integer, Long> register : registers.entrySet()) {
      bytes.putInt(register.getKey()).putLong(register.getValue());
    }
    bytes.putInt(sessions.size());
    for (Map.Entry<Integer, Session> session : sessions.entrySet()) {
      Output answer = session.getValue().answer();
      bytes.putInt(session.getKey()).putLong(session.getValue().sequence());
      bytes.putLong(answer.value()).put((byte) (answer.ok() ? 1 : 0));
    }
    return bytes.array();
  }

  static KvState decode(SnapshotMetadata metadata, byte[] data) {
    KvState state = new KvState();
    state.applied = metadata;
    if (data.length == 0) {
      return state;
    }
    ByteBuffer bytes = ByteBuffer.wrap(data);
    for (int remaining = bytes.getInt(); remaining > 0; remaining--) {
      int key = bytes.getInt();
      long value = bytes.getLong();
      state.registers.put(key, value);
      state.contentHash += entryHash(key, value);
    }
    for (int remaining = bytes.getInt(); remaining > 0; remaining--) {
      int client = bytes.getInt();
      long sequence = bytes.getLong();
      Output answer = new Output(bytes.getLong(), bytes.get() == 1);
      state.sessions.put(client, new Session(sequence, answer));
      state.contentHash += entryHash(client, sequence, answer);
    }
    return state;
  }

  /**
   * A command of the key-value state machine, as stored in the log.
   *
   * @param client the session of the client that sent the command
   * @param sequence counts the client's commands; a command that is sent again keeps its number
   * @param attempt a cluster-wide counter that makes each proposal unique
   */
  record KvCommand(int client, long sequence, long attempt, Input input) {
    private static final int FIXED_BYTES = 4 + 8 + 8 + 1 + 4 + 8 + 8;

    byte[] encode(int paddingBytes) {
      ByteBuffer bytes = ByteBuffer.allocate(FIXED_BYTES + paddingBytes);
      bytes.putInt(client).putLong(sequence).putLong(attempt);
      switch (input) {
        case Input.Read read -> bytes.put((byte) 0).putInt(read.key()).putLong(0).putLong(0);
        case Input.Write write ->
            bytes.put((byte) 1).putInt(write.key()).putLong(write.value()).putLong(0);
        case Input.Cas cas ->
            bytes.put((byte) 2).putInt(cas.key()).putLong(cas.expected()).putLong(cas.value());
        case Input.Add add -> bytes.put((byte) 3).putInt(add.key()).putLong(add.delta()).putLong(0);
      }
      return bytes.array();
    }

    static KvCommand decode(byte[] data) {
      ByteBuffer bytes = ByteBuffer.wrap(data);
      int client = bytes.getInt();
      long sequence = bytes.getLong();
      long attempt = bytes.getLong();
      byte kind = bytes.get();
      int key = bytes.getInt();
      long first = bytes.getLong();
      long second = bytes.getLong();
      Input input =
          switch (kind) {
            case 0 -> new Input.Read(key);
            case 1 -> new Input.Write(key, first);
            case 2 -> new Input.Cas(key, first, second);
            case 3 -> new Input.Add(key, first);
            default -> throw new IllegalArgumentException("no such command: " + kind);
          };
      return new KvCommand(client, sequence, attempt, input);
    }
  }

  /** The durable copy of a node's applied state, which outlives the process. */
  static final class StateDisk {
    private SnapshotMetadata metadata = SnapshotMetadata.EMPTY;
    private byte[] data = new byte[0];

    SnapshotMetadata metadata() {
      return metadata;
    }

    KvState load() {
      return KvState.decode(metadata, data);
    }

    void store(KvState state) {
      metadata = state.applied();
      data = state.encode();
    }
  }
}
