package io.raftoral.simulation.disk;

import io.raftoral.raft.driver.LogStore.GroupLog;
import io.raftoral.raft.driver.LogStore.LogWrite;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.HardState;
import io.raftoral.raft.message.Snapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * Compares each read from the log store with a simple list of the acknowledged writes. That exposes
 * a faulty cache or index long before two nodes' logs diverge.
 */
final class VerifiedLog implements GroupLog {
  private final GroupLog log;

  /** Receives the expected and actual values of a mismatch. */
  private final BiConsumer<String, String> onMismatch;

  private final LogImage expectedLog;

  VerifiedLog(GroupLog log, LogImage stored, BiConsumer<String, String> onMismatch) {
    this.log = log;
    this.onMismatch = onMismatch;
    this.expectedLog = new LogImage(stored);
  }

  /** The entries up to {@code index} are gone. */
  void compacted(long index) {
    expectedLog.compact(index);
  }

  @Override
  public void persisted(LogWrite write) {
    log.persisted(write);
    // This image's hashes are unused.
    expectedLog.write(write, index -> LogImage.NO_HASH);
    if (!write.entries().isEmpty()) {
      // Verify at both ends that no overwritten entry is still visible.
      term(write.entries().getFirst().index());
      term(lastIndex());
    }
  }

  private <T> T verified(String what, T expected, T actual) {
    if (!expected.equals(actual)) {
      onMismatch.accept(what + ": " + expected, "" + actual);
    }
    return actual;
  }

  @Override
  public HardState hardState() {
    return log.hardState();
  }

  @Override
  public ConfState confState() {
    return log.confState();
  }

  @Override
  public long firstIndex() {
    return verified("the first index", expectedLog.startIndex() + 1, log.firstIndex());
  }

  @Override
  public long lastIndex() {
    return verified("the last index", expectedLog.lastIndex(), log.lastIndex());
  }

  @Override
  public long term(long index) {
    return verified("the term of entry " + index, expectedLog.termAt(index), log.term(index));
  }

  @Override
  public List<Entry> entries(long from, long to, long maxBytes) {
    List<Entry> read = log.entries(from, to, maxBytes);
    List<Entry> expected = new ArrayList<>();
    long bytes = 0;
    for (long index = from; index < to; index++) {
      bytes += expectedLog.entry(index).sizeBytes();
      if (bytes > maxBytes && !expected.isEmpty()) {
        break;
      }
      expected.add(expectedLog.entry(index));
    }
    return verified(
        "entries " + from + " to " + (to - 1) + " within " + maxBytes + " bytes", expected, read);
  }

  @Override
  public Snapshot snapshot() {
    return log.snapshot();
  }
}
