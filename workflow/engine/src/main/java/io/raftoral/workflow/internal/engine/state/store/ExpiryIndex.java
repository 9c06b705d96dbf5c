package io.raftoral.workflow.internal.engine.state.store;

import io.raftoral.proto.v1.WorkflowProto.FinishedRun;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.state.codec.ExpiryKeys;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.ExpiryPartition;
import io.raftoral.workflow.internal.engine.state.model.OldLogRule;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;

/**
 * The applier's index of finished runs, ordered by end time within each {@link ExpiryPartition}.
 *
 * <p>An entry's <em>manifest</em> names all keys of its run, so the run is deleted without reading
 * it. A run has a manifest only while it has no auxiliary records, such as signals or request IDs,
 * and no other run can depend on it. The remaining runs are looked up when they expire.
 *
 * <p>Below format 5, each slot has its own index without values instead.
 */
public final class ExpiryIndex {
  private static final int MAX_MANIFEST_POSITIONS = 128;
  private static final int MAX_MANIFEST_BYTES = 2_048;
  private static final int MAX_MIGRATED_SLOTS = 256;

  private final StateWriter writer;
  private final ExpiryKeys keys;

  /**
   * Mirrors the stored watermarks: a lower bound for the end times in each partition. Scans start
   * there, so that they skip the tombstones of expired entries.
   */
  private Map<ExpiryPartition, Long> watermarks = new HashMap<>();

  ExpiryIndex(StateWriter writer, ExpiryKeys keys) {
    this.writer = writer;
    this.keys = keys;
  }

  /** Reloads the watermarks. The writer must have no pending changes. */
  void load() {
    watermarks = new ExpiryReader(writer).watermarks();
  }

  boolean isTimeOrdered() {
    return OldLogRule.EXPIRY_INDEX.isIn(writer.meta.format());
  }

  /** Indexes a run that has just finished. */
  void add(OpenRun run, RunHead head) {
    RunInfo info = run.info;
    if (!isTimeOrdered()) {
      writer.put(writer.keys.ended(info.slot(), head.endedMs(), info.run()), new byte[0]);
      return;
    }
    FinishedRun entry = withoutManifest(info);
    long positions = head.main().next() - 1;
    if (mayHaveManifest(head)
        && RecordedRule.EXPIRY_MANIFEST.isIn(info.format())
        && !isChild(info)
        && !run.hasForkedBranches()
        && positions <= MAX_MANIFEST_POSITIONS) {
      FinishedRun.Manifest manifest =
          FinishedRun.Manifest.newBuilder()
              .setWorkflowId(info.workflowId())
              .setPositions(positions)
              .addAllVariables(run.sortedVariables())
              .build();
      if (manifest.getSerializedSize() <= MAX_MANIFEST_BYTES) {
        entry = entry.toBuilder().setManifest(manifest).build();
      }
    }
    insert(info, head, entry);
  }

  private static boolean mayHaveManifest(RunHead head) {
    return !head.needsLookup() && head.status() != RunStatus.CONTINUED_AS_NEW;
  }

  private static boolean isChild(RunInfo info) {
    return info.origin().parent() != RunInfo.Origin.NO_RUN;
  }

  private static FinishedRun withoutManifest(RunInfo info) {
    return FinishedRun.newBuilder().setSlot(info.slot()).build();
  }

  private void insert(RunInfo info, RunHead head, FinishedRun entry) {
    ExpiryPartition partition = new ExpiryPartition(info.type(), head.status());
    writer.put(keys.entry(partition, head.endedMs(), info.run()), entry.toByteArray());
    if (head.endedMs() < watermarks.getOrDefault(partition, Long.MAX_VALUE)) {
      setWatermark(partition, head.endedMs());
    }
  }

  private void setWatermark(ExpiryPartition partition, long endedMs) {
    watermarks.put(partition, endedMs);
    writer.put(keys.watermark(partition), ByteBuffer.allocate(Long.BYTES).putLong(endedMs).array());
  }

  private byte[] entryKey(RunInfo info, RunHead head) {
    return keys.entry(new ExpiryPartition(info.type(), head.status()), head.endedMs(), info.run());
  }

  /** Removes the manifest of a finished run, if the run exists and has one. */
  void dropManifest(int slot, long run) {
    RunHead head = writer.headOrNull(slot, run);
    if (head != null && mayHaveManifest(head)) {
      RunInfo info = Objects.requireNonNull(writer.info(slot, run));
      byte[] key = entryKey(info, head);
      if (writer.get(key) != null) {
        writer.put(key, withoutManifest(info).toByteArray());
      }
    }
  }

  /** Removes a run from whichever index lists it. */
  void remove(RunInfo info, RunHead head) {
    if (!RecordedRule.EXPIRY_MANIFEST.isIn(info.format())) {
      writer.delete(writer.keys.ended(info.slot(), head.endedMs(), info.run()));
    }
    if (isTimeOrdered()) {
      byte[] key = entryKey(info, head);
      // Checked, because the leader scans all retained runs in every pass and needless tombstones
      // would slow it down.
      if (writer.get(key) != null) {
        writer.delete(key);
      } else {
        writer.delete(keys.retained(info.run()));
      }
    }
  }

  /** Deletes the oldest runs of a partition, and advances its watermark. */
  public void expire(Command.ExpireFinished command) {
    ExpiryPartition partition = command.partition();
    Long watermark = watermarks.get(partition);
    if (watermark == null) {
      return;
    }
    // The extra entry becomes the watermark.
    NavigableMap<byte[], byte[]> entries =
        writer.firstInRange(keys.entriesFrom(partition, watermark), command.maxRuns() + 1);
    List<Long> removed = new ArrayList<>();
    int lookups = 0;
    for (int remainingRuns = command.maxRuns();
        remainingRuns > 0
            && lookups < command.maxLookups()
            && !entries.isEmpty()
            && isExpired(entries.firstKey(), command);
        remainingRuns--) {
      Map.Entry<byte[], byte[]> oldest = entries.pollFirstEntry();
      FinishedRun entry = decode(oldest.getValue());
      Command.RunRef run = new Command.RunRef(ExpiryKeys.run(oldest.getKey()), entry.getSlot());
      if (entry.hasManifest()) {
        writer.deleteByManifest(run, entry.getManifest());
        removed.add(run.run());
      } else {
        lookups++;
        removed.addAll(deleteOrRetain(run, command));
      }
      writer.delete(oldest.getKey());
    }
    if (entries.isEmpty()) {
      watermarks.remove(partition);
      writer.delete(keys.watermark(partition));
    } else {
      setWatermark(partition, ExpiryKeys.endedMs(entries.firstKey()));
    }
    if (!removed.isEmpty()) {
      writer.events.add(new Applied.Removed(removed));
    }
    announceNextLookups(entries, command);
  }

  private boolean isExpired(byte[] key, Command.ExpireFinished command) {
    return ExpiryKeys.endedMs(key) < command.endedBeforeMs()
        && !writer.exporters.isPending(ExpiryKeys.endedMs(key), ExpiryKeys.run(key));
  }

  private static FinishedRun decode(byte[] value) {
    return RecordCodec.parse(FinishedRun.parser(), value);
  }

  /**
   * Returns the run's number if it was deleted. Otherwise it moves to the retained runs, so that
   * the watermark can pass it.
   */
  private List<Long> deleteOrRetain(Command.RunRef run, Command.ExpireFinished command) {
    RunInfo info = writer.info(run.slot(), run.run());
    if (info == null) {
      // Before format 8, a run that cancelled its queued parent could end, and be listed, twice.
      return List.of();
    }
    List<Long> removed =
        isParentWorkflowOpen(info)
            ? List.of()
            : writer.deleteExpiredRuns(
                new Command.RemoveFinished(
                    command.timeMs(), command.endedBeforeMs(), true, List.of(run), List.of()));
    if (removed.isEmpty()) {
      writer.put(
          keys.retained(run.run()), ByteBuffer.allocate(Integer.BYTES).putInt(run.slot()).array());
    }
    return removed;
  }

  /** Applies the rule of {@link DueIndex#mustRetain} to a state with unwritten runs. */
  private boolean isParentWorkflowOpen(RunInfo info) {
    RunInfo parent =
        isChild(info) ? writer.info(info.origin().parentSlot(), info.origin().parent()) : null;
    RunInfo newest = parent == null ? null : writer.info(parent.workflowId());
    return newest != null && writer.openRun(newest) != null;
  }

  /**
   * Lets the node read the next command's runs in the background, because expired runs have long
   * left every cache.
   */
  private void announceNextLookups(Map<byte[], byte[]> remaining, Command.ExpireFinished command) {
    List<Command.RunRef> next = new ArrayList<>();
    remaining.forEach((key, value) -> {
      if (next.size() < command.maxLookups() && isExpired(key, command)) {
        FinishedRun entry = decode(value);
        if (!entry.hasManifest()) {
          next.add(new Command.RunRef(ExpiryKeys.run(key), entry.getSlot()));
        }
      }
    });
    if (!next.isEmpty()) {
      writer.events.add(new Applied.Expiring(next));
    }
  }

  /** Records where the migration of the per-slot indexes continues. */
  void setMigrationCursor(int slot, long endedMs) {
    if (slot == KeyLayout.SLOTS) {
      writer.delete(keys.migration());
    } else {
      writer.put(
          keys.migration(),
          ByteBuffer.allocate(Integer.BYTES + Long.BYTES).putInt(slot).putLong(endedMs).array());
    }
  }

  /** Moves runs that finished before format 5 into this index. */
  public void migrate(Command.MigrateFinished command) {
    byte[] stored = writer.get(keys.migration());
    if (stored == null) {
      return;
    }
    ByteBuffer cursor = ByteBuffer.wrap(stored);
    int slot = cursor.getInt();
    long fromMs = cursor.getLong();
    int endSlot = Math.min(KeyLayout.SLOTS, slot + MAX_MIGRATED_SLOTS);
    int remainingRuns = command.maxRuns();
    while (remainingRuns > 0 && slot < endSlot) {
      KeyLayout.Range range =
          new KeyLayout.Range(writer.keys.ended(slot, fromMs, 0), writer.keys.ended(slot, -1, -1));
      for (byte[] key : writer.firstInRange(range, remainingRuns).keySet()) {
        RunInfo info = Objects.requireNonNull(writer.info(slot, KeyLayout.runOfTimeIndex(key)));
        insert(info, writer.head(info), withoutManifest(info));
        writer.delete(key);
        fromMs = KeyLayout.timeMs(key);
        remainingRuns--;
      }
      if (remainingRuns > 0) {
        slot++;
        fromMs = 0;
      }
    }
    setMigrationCursor(slot, fromMs);
  }
}
