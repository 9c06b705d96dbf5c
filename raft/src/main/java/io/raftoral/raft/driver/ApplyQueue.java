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
 * What one group's state machine has to do, in order and in bounded steps: apply committed entries,
 * and what comes between them.
 *
 * <p>At most {@link #MAX_OUTSTANDING} steps are with the host, so that one runs while the next is
 * at hand. Everything else waits here, where entries of several Readys still merge into one batch.
 * What waits is bounded: entries by the core, which hands out no more than twice {@code
 * maxApplyLagBytes} before it is told that they were applied; role changes by {@link #MAX_TASKS};
 * of snapshots there is one of each kind.
 *
 * <p>Confined to the loop, except for {@link Step#run}.
 */
final class ApplyQueue {
  private static final int MAX_OUTSTANDING = 2;

  /** A state machine that stands still while the leader changes this often will not move again. */
  private static final int MAX_TASKS = 4096;

  private final GroupLoop group;
  private final StateMachine machine;
  private final DriverContext driver;
  private final long maxBatchBytes;
  private final long maxLagBytes;

  private final Deque<Step> waiting = new ArrayDeque<>();

  /** What the membership entries among the waiting ones led to; the core has taken them already. */
  private final Queue<Committed.Configuration> configurations = new ArrayDeque<>();

  private int outstanding;
  private int tasks;

  /** Committed entries which were handed in and are not applied yet, in bytes. */
  private long lagBytes;

  /**
   * The loop wants to hear at once that a step is done, because more is to follow. Otherwise
   * nothing depends on it, and waking the loop for every batch that was applied would cost an idle
   * node a good part of what a command costs. The loop writes this before it looks into the inbox
   * for the last time, and the apply thread reads it after it has posted, so one of them notices.
   */
  private volatile boolean eager;

  /** Something outside waits for the next step to be done. */
  private boolean urged;

  /** A step threw; those after it must not run. */
  private volatile boolean broken;

  ApplyQueue(GroupLoop group, StateMachine machine, DriverContext driver) {
    this.group = group;
    this.machine = machine;
    this.driver = driver;
    this.maxBatchBytes = driver.config.limits().maxApplyBatchBytes();
    this.maxLagBytes = driver.config.limits().maxApplyLagBytes();
  }

  /** Whether so much waits for the state machine that commands are refused. */
  boolean lagsTooMuch() {
    return lagBytes > maxLagBytes;
  }

  boolean isIdle() {
    return outstanding == 0 && waiting.isEmpty();
  }

  /** The configuration that a membership entry among the next entries leads to. */
  void configuration(Committed.Configuration configuration) {
    configurations.add(configuration);
  }

  /** Committed entries, following on those before. */
  void entries(List<Entry> entries) {
    Entries step = new Entries(entries);
    lagBytes += step.bytes;
    waiting.add(step);
    submit();
  }

  /**
   * Anything else, done after the entries that were handed in before. What the loop has to know of
   * it, it posts itself.
   *
   * @param what for the message should it fail
   */
  void task(String what, Runnable action) {
    if (++tasks > MAX_TASKS) {
      throw new DriverException(
          "group "
              + group.id()
              + ": the state machine made no progress during "
              + MAX_TASKS
              + " role changes; it appears to be hung");
    }
    waiting.add(new Task(what, action));
    submit();
  }

  private void submit() {
    while (outstanding < MAX_OUTSTANDING && !waiting.isEmpty()) {
      Step step = waiting.peek() instanceof Entries ? nextBatch() : waiting.remove();
      outstanding++;
      driver.runApply(group.id(), step);
    }
    chooseEagerness();
  }

  /** Whether the loop has a reason of its own to run as soon as a step is done. */
  void urge(boolean wanted) {
    urged = wanted;
    chooseEagerness();
  }

  private void chooseEagerness() {
    boolean wanted = urged || !waiting.isEmpty() || lagBytes > maxBatchBytes;
    if (eager != wanted) {
      eager = wanted;
    }
  }

  /** Entries from the head of the queue, as many as one batch may hold. */
  private Entries nextBatch() {
    Entries first = (Entries) waiting.remove();
    if (first.bytes > maxBatchBytes && first.entries.size() > 1) {
      int fits = 1;
      long bytes = first.entries.getFirst().sizeBytes();
      while (bytes + first.entries.get(fits).sizeBytes() <= maxBatchBytes) {
        bytes += first.entries.get(fits++).sizeBytes();
      }
      waiting.addFirst(new Entries(first.entries.subList(fits, first.entries.size())));
      return complete(new Entries(first.entries.subList(0, fits)));
    }
    if (!(waiting.peek() instanceof Entries second) || first.bytes + second.bytes > maxBatchBytes) {
      return complete(first);
    }
    List<Entry> merged = new ArrayList<>(first.entries);
    long bytes = first.bytes;
    while (waiting.peek() instanceof Entries more && bytes + more.bytes <= maxBatchBytes) {
      merged.addAll(more.entries);
      bytes += more.bytes;
      waiting.remove();
    }
    return complete(new Entries(merged));
  }

  private Entries complete(Entries batch) {
    long last = batch.lastIndex();
    Committed.Configuration next = configurations.peek();
    if (next != null && next.index() <= last) {
      batch.configurations = new ArrayDeque<>();
      while (next != null && next.index() <= last) {
        batch.configurations.add(configurations.remove());
        next = configurations.peek();
      }
    }
    batch.asksDurable = group.wantsDurableIndex();
    return batch;
  }

  /**
   * One thing that the state machine does, off the loop; then it is the input that tells the loop
   * so.
   */
  private abstract class Step extends Input implements Runnable {

    /** What the state machine does. */
    abstract void perform();

    /** What the loop does when that is done. */
    abstract void performed();

    @Override
    public final void run() {
      if (broken || driver.isHalted()) {
        return;
      }
      try {
        perform();
        driver.inbox.postQuietly(this);
        if (eager) {
          driver.inbox.signal();
        }
      } catch (Throwable failure) {
        broken = true;
        driver.fail(
            "group " + group.id() + ": the state machine failed at " + this + ": " + failure,
            failure);
      }
    }

    @Override
    final GroupLoop take() {
      outstanding--;
      performed();
      submit();
      return group;
    }
  }

  private final class Task extends Step {
    private final String what;
    private final Runnable action;

    Task(String what, Runnable action) {
      this.what = what;
      this.action = action;
    }

    @Override
    void perform() {
      action.run();
    }

    @Override
    void performed() {
      tasks--;
    }

    @Override
    public String toString() {
      return what;
    }
  }

  /** Applies committed entries, in one call of the state machine. */
  private final class Entries extends Step {
    private final List<Entry> entries;
    private final long bytes;
    private @Nullable Queue<Committed.Configuration> configurations;

    /**
     * Whether the loop wants to know what the state machine holds durably, and the answer; 0 if it
     * was not asked.
     */
    private boolean asksDurable;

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
      if (asksDurable) {
        durableIndex = machine.durableIndex();
      }
    }

    @Override
    void performed() {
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
