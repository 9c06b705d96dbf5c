package io.raftoral.raft;

import io.raftoral.raft.log.MemoryLogStorage;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.HardState;
import io.raftoral.raft.message.Message;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.UnaryOperator;

/**
 * A core with a log in memory and a state machine that remembers what it applied. Writes and
 * applies at once.
 */
final class TestNode {
  private final long id;
  private final UnaryOperator<RaftConfig> configure;
  final MemoryLogStorage storage;
  final List<String> applied = new ArrayList<>();
  final List<ReadState> reads = new ArrayList<>();
  private RawNode raw;
  private long appliedIndex;
  private HardState synced;
  private boolean down;
  private int generation;

  TestNode(long id, MemoryLogStorage storage, UnaryOperator<RaftConfig> configure) {
    this.id = id;
    this.storage = storage;
    this.configure = configure;
    this.synced = storage.hardState();
    this.raw = start();
  }

  /**
   * Node 1 of three voters, without pre-vote and check-quorum, whose log holds entries of these
   * terms.
   */
  static TestNode follower(long... terms) {
    MemoryLogStorage storage = new MemoryLogStorage(ConfState.ofVoters(List.of(1L, 2L, 3L)));
    List<Entry> entries = new ArrayList<>();
    for (long term : terms) {
      entries.add(new Entry.Normal(term, entries.size() + 1, new byte[] {1}));
    }
    storage.append(entries);
    storage.hardState(new HardState(terms.length == 0 ? 0 : terms[terms.length - 1], 0, 0));
    return new TestNode(1, storage, config -> config.withPreVote(false).withCheckQuorum(false));
  }

  private RawNode start() {
    generation++;
    RaftConfig config = configure.apply(RaftConfig.defaults(id).withAppliedIndex(appliedIndex));
    return new RawNode(config, storage, new Random(1000L * generation + id));
  }

  long id() {
    return id;
  }

  RawNode raw() {
    return raw;
  }

  boolean isDown() {
    return down;
  }

  /** Crashes the node and loses its unsynced writes, which contain at most a commit index. */
  void crash() {
    down = true;
    storage.hardState(synced);
  }

  /** Starts again from what was written; the state machine is as it was. */
  void restart() {
    down = false;
    raw = start();
  }

  /** Processes a message, and returns the outgoing messages. */
  List<Message> step(Message message) {
    raw.step(message);
    return handleReadys();
  }

  /** Ticks {@code times} times, and handles the Readys after each tick. */
  void tick(int times) {
    for (int i = 0; i < times; i++) {
      raw.tick();
      handleReadys();
    }
  }

  /** Handles all Readys, writing and applying at once; returns what is to be sent. */
  List<Message> handleReadys() {
    List<Message> sent = new ArrayList<>();
    while (!down && raw.hasReady()) {
      Ready ready = raw.ready();
      sent.addAll(ready.messages());
      storage.write(ready.hardState(), ready.snapshot(), ready.entries());
      if (ready.mustSync()) {
        synced = storage.hardState();
      }
      sent.addAll(ready.messagesAfterPersist());
      if (ready.snapshot() != null) {
        applied.add("snapshot@" + ready.snapshot().metadata().index());
        appliedIndex = ready.snapshot().metadata().index();
      }
      reads.addAll(ready.readStates());
      apply(ready.committedEntries());
      raw.advance(ready);
    }
    return sent;
  }

  private void apply(List<Entry> entries) {
    for (Entry entry : entries) {
      if (entry.index() != appliedIndex + 1) {
        throw new AssertionError(
            "node " + id + " applies " + entry + " after index " + appliedIndex);
      }
      appliedIndex = entry.index();
      switch (entry) {
        case Entry.Membership membership -> {
          ConfState now = raw.applyConfChange(membership);
          storage.confState(now);
          applied.add(now.toString());
        }
        case Entry.Normal normal -> {
          if (normal.data().length > 0) {
            applied.add(TestCluster.text(normal));
          }
        }
      }
    }
  }

  /** Compacts the whole applied log into a snapshot. */
  void compact() {
    byte[] state = ("state@" + appliedIndex).getBytes(StandardCharsets.UTF_8);
    storage.createSnapshot(appliedIndex, raw.status().confState(), state);
    storage.compact(appliedIndex);
  }

  Status status() {
    return raw.status();
  }

  /** The whole log, as term numbers. */
  List<Long> terms() {
    List<Long> terms = new ArrayList<>();
    for (long index = storage.firstIndex(); index <= storage.lastIndex(); index++) {
      terms.add(storage.term(index));
    }
    return terms;
  }
}
