package io.raftoral.raft.driver;

import io.raftoral.raft.driver.Inbox.Input;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.raft.message.Entry;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Queues the work of one group's state machine, in order and in bounded steps: batches of committed
 * entries, and the tasks between them.
 *
 * <p>At most {@link #MAX_OUTSTANDING} steps are submitted to the host, so that the next is ready
 * while one runs. The rest wait here, where entries of several Readys can still be merged into one
 * batch. The queue is bounded: the core hands out at most twice {@code maxApplyLagBytes} of
 * unapplied entries, {@link #MAX_TASKS} limits role changes, and there is at most one snapshot task
 * of each kind.
 *
 * <p>Confined to the event loop of {@link RaftDriver}, except for {@link Step#run}.
 */
final class ApplyQueue {
  private static final int MAX_OUTSTANDING = 2;

  /** A state machine that makes no progress during this many role changes is considered hung. */
  private static final int MAX_TASKS = 4096;

  private final GroupLoop group;
  private final StateMachine machine;
  private final DriverContext driver;
  private final long maxBatchBytes;
  private final long maxLagBytes;

  private final Deque<Step> waiting = new ArrayDeque<>();

  /** The configurations produced by queued membership entries. The core already uses them. */
  private final Queue<Committed.Configuration> configurations = new ArrayDeque<>();

  private int outstandingSteps;
  private int tasks;

  /** The size of the committed entries that were queued and are not yet applied. */
  private long lagBytes;

  /**
   * Whether a completed step must wake the loop because more work follows. Otherwise nothing
   * depends on the completion, and a wake-up per batch would be a large part of a command's cost on
   * an idle node. The loop writes this flag before its last inbox check, and the apply thread reads
   * it after posting, so at least one sees the other's write.
   */
  private volatile boolean wakeLoopOnCompletion;

  /** Whether work outside this queue is waiting for the next step to complete. */
  private boolean wakeUpRequested;

  /** A step threw; those after it must not run. */
  private volatile boolean stepFailed;

  ApplyQueue(GroupLoop group, StateMachine machine, DriverContext driver) {
    this.group = group;
    this.machine = machine;
    this.driver = driver;
    this.maxBatchBytes = driver.config.limits().maxApplyBatchBytes();
    this.maxLagBytes = driver.config.limits().maxApplyLagBytes();
  }

  /** Returns whether the apply lag is so large that new commands are rejected. */
  boolean lagsTooMuch() {
    return lagBytes > maxLagBytes;
  }

  boolean isIdle() {
    return outstandingSteps == 0 && waiting.isEmpty();
  }

  /** Records the configuration produced by a membership entry that is about to be queued. */
  void configuration(Committed.Configuration configuration) {
    configurations.add(configuration);
  }

  /** Queues the next committed entries. */
  void entries(List<Entry> entries) {
    Entries step = new Entries(entries);
    lagBytes += step.bytes;
    waiting.add(step);
    submit();
  }

  /**
   * Queues a task to run after the entries queued so far. The task must post any result to the loop
   * itself.
   *
   * @param description a description of the task, for the error message if it fails
   */
  void task(String description, Runnable action) {
    if (++tasks > MAX_TASKS) {
      throw new DriverException(
          "group "
              + group.id()
              + ": the state machine made no progress during "
              + MAX_TASKS
              + " role changes; it appears to be hung");
    }
    waiting.add(new Task(description, action));
    submit();
  }

  private void submit() {
    while (outstandingSteps < MAX_OUTSTANDING && !waiting.isEmpty()) {
      Step step = waiting.peek() instanceof Entries ? nextBatch() : waiting.remove();
      outstandingSteps++;
      driver.runApply(group.id(), step);
    }
    updateWakeUpFlag();
  }

  /** Sets whether the caller needs the loop to run as soon as a step completes. */
  void requestWakeUpOnCompletion(boolean wakeUp) {
    wakeUpRequested = wakeUp;
    updateWakeUpFlag();
  }

  private void updateWakeUpFlag() {
    boolean wakeUp = wakeUpRequested || !waiting.isEmpty() || lagBytes > maxBatchBytes;
    if (wakeLoopOnCompletion != wakeUp) {
      wakeLoopOnCompletion = wakeUp;
    }
  }

  /** Removes as many entries from the head of the queue as fit in one batch. */
  private Entries nextBatch() {
    Entries first = (Entries) waiting.remove();
    if (first.bytes > maxBatchBytes && first.entries.size() > 1) {
      int entryCount = 1;
      long bytes = first.entries.getFirst().sizeBytes();
      while (bytes + first.entries.get(entryCount).sizeBytes() <= maxBatchBytes) {
        bytes += first.entries.get(entryCount++).sizeBytes();
      }
      waiting.addFirst(new Entries(first.entries.subList(entryCount, first.entries.size())));
      return prepareBatch(new Entries(first.entries.subList(0, entryCount)));
    }
    if (!(waiting.peek() instanceof Entries second) || first.bytes + second.bytes > maxBatchBytes) {
      return prepareBatch(first);
    }
    List<Entry> merged = new ArrayList<>(first.entries);
    long bytes = first.bytes;
    while (waiting.peek() instanceof Entries more && bytes + more.bytes <= maxBatchBytes) {
      merged.addAll(more.entries);
      bytes += more.bytes;
      waiting.remove();
    }
    return prepareBatch(new Entries(merged));
  }

  private Entries prepareBatch(Entries batch) {
    long last = batch.lastIndex();
    Committed.Configuration next = configurations.peek();
    if (next != null && next.index() <= last) {
      batch.configurations = new ArrayDeque<>();
      while (next != null && next.index() <= last) {
        batch.configurations.add(configurations.remove());
        next = configurations.peek();
      }
    }
    batch.fetchesDurableIndex = group.wantsDurableIndex();
    return batch;
  }

  /**
   * A state machine operation that runs outside the loop, and then posts itself to the inbox to
   * report completion.
   */
  private abstract class Step extends Input implements Runnable {

    /** Runs the operation on the apply thread. */
    abstract void perform();

    /** Handles the completion on the loop. */
    abstract void onCompleted();

    @Override
    public final void run() {
      if (stepFailed || driver.isHalted()) {
        return;
      }
      try {
        perform();
        driver.inbox.postQuietly(this);
        if (wakeLoopOnCompletion) {
          driver.inbox.signal();
        }
      } catch (Throwable failure) {
        stepFailed = true;
        driver.fail(
            "group " + group.id() + ": the state machine failed at " + this + ": " + failure,
            failure);
      }
    }

    @Override
    final GroupLoop take() {
      outstandingSteps--;
      onCompleted();
      submit();
      return group;
    }
  }

  private final class Task extends Step {
    private final String description;
    private final Runnable action;

    Task(String description, Runnable action) {
      this.description = description;
      this.action = action;
    }

    @Override
    void perform() {
      action.run();
    }

    @Override
    void onCompleted() {
      tasks--;
    }

    @Override
    public String toString() {
      return description;
    }
  }

  /** Applies committed entries, in one call of the state machine. */
  private final class Entries extends Step {
    private final List<Entry> entries;
    private final long bytes;
    private @Nullable Queue<Committed.Configuration> configurations;

    /** Whether to fetch the state machine's durable index. If not, {@code durableIndex} stays 0. */
    private boolean fetchesDurableIndex;

    private long durableIndex;

    Entries(List<Entry> entries) {
      this.entries = entries;
      long sum = 0;
      for (Entry entry : entries) {
        sum += entry.sizeBytes();
      }
      this.bytes = sum;
    }

    private long lastIndex() {
      return entries.getLast().index();
    }

    @Override
    void perform() {
      machine.apply(committed());
      if (fetchesDurableIndex) {
        durableIndex = machine.durableIndex();
      }
    }

    @Override
    void onCompleted() {
      lagBytes -= bytes;
      group.applied(lastIndex(), entries.size(), bytes, durableIndex);
    }

    /** Unpacks the commands; done here, on the apply thread, to spare the loop. */
    private List<Committed> committed() {
      List<Committed> batch = new ArrayList<>(entries.size());
      for (Entry entry : entries) {
        batch.add(
            switch (entry) {
              case Entry.Normal normal -> commands(normal);
              case Entry.Membership membership -> configuration(membership);
            });
      }
      return batch;
    }

    private static Committed commands(Entry.Normal entry) {
      try {
        return new Committed.Commands(
            entry.index(), entry.term(), CommandPack.unpack(entry.data()));
      } catch (IllegalArgumentException e) {
        throw new DriverException(
            "index " + entry.index() + " of term " + entry.term() + ": " + e.getMessage(), e);
      }
    }

    private Committed configuration(Entry.Membership entry) {
      Committed.Configuration next = configurations == null ? null : configurations.poll();
      if (next == null || next.index() != entry.index()) {
        throw new DriverException(
            "no configuration is known for the membership change at index " + entry.index());
      }
      return next;
    }

    @Override
    public String toString() {
      return "entries " + entries.getFirst().index() + " to " + lastIndex();
    }
  }
}
