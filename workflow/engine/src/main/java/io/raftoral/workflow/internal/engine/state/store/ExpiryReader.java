package io.raftoral.workflow.internal.engine.state.store;

import io.raftoral.workflow.internal.engine.state.codec.ExpiryKeys;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.ExpiryPartition;
import io.raftoral.workflow.internal.engine.state.model.GroupMetadata;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Reads what the leader needs from the {@link ExpiryIndex} to schedule deletions. */
public final class ExpiryReader {
  private final StateReader reader;
  private final ExpiryKeys keys;

  public ExpiryReader(StateReader reader) {
    this.reader = reader;
    keys = reader.keys.expiryKeys();
  }

  /** Whether runs that finished before format 5 may still be missing from the index. */
  public boolean needsMigration() {
    return reader.get(keys.migration()) != null;
  }

  /** Returns a new map with a lower bound of the end times in each partition. */
  public Map<ExpiryPartition, Long> watermarks() {
    Map<ExpiryPartition, Long> watermarks = new LinkedHashMap<>();
    reader.forEach(
        keys.watermarks(),
        (key, value) -> watermarks.put(keys.partition(key), ByteBuffer.wrap(value).getLong()));
    return watermarks;
  }

  /**
   * Returns up to {@code limit} runs that another run still needed when they expired, by number
   * from {@code firstRun} on.
   */
  public List<Command.RunRef> retained(long firstRun, int limit) {
    List<Command.RunRef> runs = new ArrayList<>();
    reader.scan(
        keys.retainedFrom(firstRun),
        (key, value) ->
            runs.add(new Command.RunRef(ExpiryKeys.run(key), ByteBuffer.wrap(value).getInt()))
                && runs.size() < limit);
    return runs;
  }

  /**
   * Returns a counter that grows by one for each run that finishes, and does not shrink when runs
   * are deleted.
   */
  public long finishedRuns() {
    GroupMetadata meta = reader.storedMeta();
    return meta.nextRun() - meta.openRuns();
  }
}
