package io.raftoral.workflow.engine.state.store;

import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.engine.state.codec.KeyLayout;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.engine.state.model.RunHead;
import io.raftoral.workflow.engine.state.model.RunInfo;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the finished runs whose retention period has passed, in passes over all slots. Used below
 * format 5. One thread at a time may use it.
 *
 * <p>Each slot lists its finished runs by end time. A pass resumes where the previous one found the
 * slot's first expired run. It therefore finds a run again if its deletion did not happen, but does
 * not revisit old tombstones, or runs that have another retention period.
 */
public final class ExpiryScan {
  private final StateReader reader;
  private final BiPredicate<String, RunStatus> applies;

  /**
   * For each slot, a lower bound for the end times of the runs that this scan is responsible for.
   */
  private final long[] fromMs = new long[KeyLayout.SLOTS];

  private int slot;

  /** Where the scan continues in {@link #slot}; null at the slot's start. */
  private byte @Nullable [] nextKey;

  /** The end time of the first expired run that this pass has seen in {@link #slot}. */
  private long firstExpiredMs = Long.MAX_VALUE;

  /**
   * A part of a pass.
   *
   * @param runs the runs that can be deleted
   * @param examined how many runs were read
   * @param endsPass whether the next batch starts again with the first slot
   */
  public record Batch(List<Command.RunRef> runs, int examined, boolean endsPass) {}

  /** Scans for the runs whose workflow type and final status {@code applies} accepts. */
  public ExpiryScan(StateReader reader, BiPredicate<String, RunStatus> applies) {
    this.reader = reader;
    this.applies = applies;
  }

  /**
   * Examines up to {@code limit} more runs that ended before {@code beforeMs}. Runs that an open
   * run may still need are left out.
   */
  public Batch next(long beforeMs, int limit) {
    // Runs that finish later are stamped with the applied clock or later, and that clock lags
    // behind the caller's.
    long settledMs = Math.min(beforeMs, reader.storedMeta().clockMs());
    List<Command.RunRef> expired = new ArrayList<>();
    int examined = 0;
    while (examined < limit && slot < KeyLayout.SLOTS) {
      List<byte[]> keys = keys(beforeMs, limit - examined);
      keys.forEach(key -> examine(key, expired));
      examined += keys.size();
      if (examined < limit) {
        fromMs[slot] = Math.max(fromMs[slot], Math.min(firstExpiredMs, settledMs));
        firstExpiredMs = Long.MAX_VALUE;
        nextKey = null;
        slot = reader.slotAfter(slot);
      } else {
        nextKey = Arrays.copyOf(keys.getLast(), keys.getLast().length + 1);
      }
    }
    boolean endsPass = slot == KeyLayout.SLOTS;
    slot %= KeyLayout.SLOTS;
    return new Batch(expired, examined, endsPass);
  }

  private List<byte[]> keys(long beforeMs, int limit) {
    byte[] from = nextKey != null ? nextKey : reader.keys.ended(slot, fromMs[slot], 0);
    byte[] to = reader.keys.endedBefore(slot, beforeMs).to();
    List<byte[]> keys = new ArrayList<>();
    if (Arrays.compareUnsigned(from, to) < 0) {
      reader.scan(new KeyLayout.Range(from, to), (key, _) -> keys.add(key) && keys.size() < limit);
    }
    return keys;
  }

  private void examine(byte[] key, List<Command.RunRef> expired) {
    long run = KeyLayout.runOfTimeIndex(key);
    RunInfo info = reader.info(slot, run);
    RunHead head = reader.headOrNull(slot, run);
    if (info != null && head != null && applies.test(info.type(), head.status())) {
      firstExpiredMs = Math.min(firstExpiredMs, KeyLayout.timeMs(key));
      if (!reader.dueIndex().mustRetain(info)) {
        expired.add(new Command.RunRef(run, slot));
      }
    }
  }
}
