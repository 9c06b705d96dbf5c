package io.raftoral.workflow.internal.engine.state.store;

import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.model.ChildPolicy;
import io.raftoral.workflow.internal.engine.state.model.OldLogRule;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Limits the work of one command, and stores what it leaves for later (decision 0108). The leader
 * proposes {@link Command.ContinueWork} until nothing is left.
 *
 * <p>Work is measured in estimated bytes of memory. The constants and every charge are part of the
 * format, so a charge must not depend on what a node has cached. Older formats have no limit.
 */
public final class DeferredWork {
  /** The charge for changing one run. */
  public static final int RUN_BYTES = 2 << 10;

  /** The budget of a command while work is deferred. */
  public static final int STEP_BYTES = 1_000 * RUN_BYTES;

  /** The {@link #nextStep} if no work is deferred. */
  public static final long NO_STEP = 0;

  /** A run that is further below a stored visit cannot catch up with it, so it waits. */
  public static final int MAX_ANCESTORS = 10_000;

  /** While no work is deferred, a command may do the work of this many steps atomically. */
  private static final int ATOMIC_STEPS = 10;

  /** A value that is read and dropped only takes time, so it counts this many times less. */
  private static final int READ_DISCOUNT = 16;

  private final StateWriter writer;
  private long stepBytes = STEP_BYTES;
  private long nextStep;
  private long spentBytes;
  private long spentAtStartBytes;
  private long budgetBytes;

  DeferredWork(StateWriter writer) {
    this.writer = writer;
  }

  /** Lets tests exceed the budget with little data. */
  public void setStepBytes(long bytes) {
    stepBytes = bytes;
  }

  void load() {
    byte[] stored = writer.get(writer.keys.nextStep());
    nextStep = stored == null ? NO_STEP : ByteBuffer.wrap(stored).getLong();
  }

  public boolean isLimited() {
    return OldLogRule.DEFERRED_WORK.isIn(writer.meta.format());
  }

  public void renewBudget() {
    spentAtStartBytes = spentBytes;
    budgetBytes = isPending() ? stepBytes : ATOMIC_STEPS * stepBytes;
  }

  /** After large work, commands get the smaller budget for a step: an entry may hold many. */
  public void endCommand() {
    if (isLimited() && spentBytes - spentAtStartBytes > stepBytes) {
      requestStep();
    }
  }

  public void charge(long bytes) {
    spentBytes += bytes;
  }

  public void chargeRead(long bytes) {
    charge(bytes / READ_DISCOUNT);
  }

  public boolean canAfford(long bytes) {
    return !isLimited() || spentBytes - spentAtStartBytes + bytes <= budgetBytes;
  }

  public boolean hasBudget() {
    return canAfford(0);
  }

  /** The sum of all charges in this process. */
  public long spentBytes() {
    return spentBytes;
  }

  /** Returns false only if no work is deferred. */
  public boolean isPending() {
    return nextStep != NO_STEP;
  }

  /** The number of the step that the leader has to propose. */
  public long nextStep() {
    return nextStep;
  }

  private void requestStep() {
    if (!isPending()) {
      advanceStep();
    }
  }

  private void advanceStep() {
    writer.put(writer.keys.nextStep(), ByteBuffer.allocate(Long.BYTES).putLong(++nextStep).array());
  }

  /** Requests another step if work is left. */
  public void endStep() {
    if (first(writer.keys.deferredWork()) != null) {
      advanceStep();
    } else {
      nextStep = NO_STEP;
      writer.delete(writer.keys.nextStep());
    }
  }

  /** Stores a record of deferred work. */
  public void put(byte[] key, byte[] record) {
    writer.put(key, record);
    requestStep();
  }

  /** Returns a record of deferred work. Usually there is none, and this reads nothing. */
  public byte @Nullable [] get(byte[] key) {
    return isPending() ? writer.get(key) : null;
  }

  public byte @Nullable [] first(KeyLayout.Range range) {
    Map.Entry<byte[], byte[]> first = writer.firstInRange(range, 1).firstEntry();
    return first == null ? null : first.getValue();
  }

  /** Whether deferred work has yet to read the inbox or the child index of this run. */
  public boolean needsRun(long run) {
    return get(writer.keys.childVisits(run)) != null || get(writer.keys.inboxTransfer(run)) != null;
  }

  /** Whether a queue's deletion or new per-key limit has yet to reach some of its records. */
  public boolean isSweeping(String queue) {
    return isPending() && get(writer.keys.queueSweep(queue)) != null;
  }

  /** Whether messages of some held run have yet to be discarded or requeued. */
  public boolean isEditingInbox() {
    return isPending() && isEditingInbox(writer);
  }

  /** Like {@link #isEditingInbox()}, for any thread. */
  public static boolean isEditingInbox(StateReader reader) {
    return reader.get(reader.keys.inboxEdit()) != null;
  }

  /** Whether the end or cancellation of an ancestor may have yet to reach a run. Any thread. */
  public static boolean awaitsCascade(StateReader reader, RunInfo descendant) {
    Deque<Long> families = new ArrayDeque<>();
    for (RunInfo run = descendant;
        run != null
            && run.origin().parent() != RunInfo.Origin.NO_RUN
            && run.origin().onParentClose() != ChildPolicy.ABANDON
            && families.size() < MAX_ANCESTORS;
        run = reader.info(run.origin().parentSlot(), run.origin().parent())) {
      families.push(run.origin().parent());
    }
    // Read in the direction of the cascade, so that a concurrent step cannot hide it.
    return families.size() == MAX_ANCESTORS
        || families.stream()
            .anyMatch(family -> reader.get(reader.keys.childVisits(family)) != null);
  }

  /** Whether a continuation still lacks some pending signals of its predecessor. */
  public boolean awaitsInbox(RunInfo run) {
    return isPending() && awaitsInbox(writer, run);
  }

  /** Like {@link #awaitsInbox(RunInfo)}, for any thread. */
  public static boolean awaitsInbox(StateReader reader, RunInfo run) {
    long previous = run.origin().previous();
    return previous != RunInfo.Origin.NO_RUN
        && reader.get(reader.keys.inboxTransfer(previous)) != null;
  }
}
