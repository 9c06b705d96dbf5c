package io.raftoral.workflow.internal.engine.state.apply;

import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec.RequestRecord;
import io.raftoral.workflow.internal.engine.state.model.OldLogRule;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.OpenRun;
import io.raftoral.workflow.internal.engine.state.store.StateWriter;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * Finds a run's newest requests with a bounded number of reads. Most runs have few enough to read
 * them all, so only a run with many changes pays for an index by time.
 */
record RecentRequests(StateWriter writer) {
  /** The revision from which requests are indexed. It must be the same on every node. */
  private static final int INDEXED_FROM_REVISION = 10_000;

  /** Called whenever the record of a request is written. */
  void add(RunInfo info, String requestId, long appliedMs) {
    OpenRun run = writer.openRun(info);
    if (isInFormat() && run != null && run.revision() >= INDEXED_FROM_REVISION) {
      writer.put(
          writer.keys.requestTime(info.slot(), info.run(), appliedMs, requestId), new byte[0]);
    }
  }

  /** Counts a request that changes nothing else in its run. */
  void count(OpenRun run) {
    if (isInFormat() && run.revision() < INDEXED_FROM_REVISION) {
      writer.recordChange(run);
    }
  }

  private boolean isInFormat() {
    return OldLogRule.DEFERRED_WORK.isIn(writer.meta.format());
  }

  /** Visits at least the newest {@code count} requests, in any order. */
  void forEach(RunInfo run, int count, BiConsumer<String, RequestRecord> action) {
    Set<String> indexed = new HashSet<>();
    writer.scan(
        writer.keys.requestTimes(run.slot(), run.run()),
        (key, _) -> !indexed.add(KeyLayout.timedRequestId(key)) || indexed.size() < count);
    if (indexed.size() < count) {
      writer.forEach(
          writer.keys.requests(run.slot(), run.run()),
          (key, value) -> action.accept(KeyLayout.name(key), RecordCodec.request(value)));
    } else {
      indexed.forEach(id ->
          action.accept(id, Objects.requireNonNull(writer.request(run.slot(), run.run(), id))));
    }
  }
}
