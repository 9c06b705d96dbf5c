package io.raftoral.workflow.engine.state.queue;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.engine.state.apply.Signals;
import io.raftoral.workflow.engine.state.codec.QueueKeys;
import io.raftoral.workflow.engine.state.codec.Stored;
import io.raftoral.workflow.engine.state.model.Applied;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.engine.state.model.Lending;
import io.raftoral.workflow.engine.state.model.RunHead;
import io.raftoral.workflow.engine.state.model.RunInfo;
import io.raftoral.workflow.engine.state.store.OpenRun;
import io.raftoral.workflow.engine.state.store.StateWriter;
import io.raftoral.workflow.wire.Request;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The part of the state machine that manages queues and dispatches their waiters.
 *
 * <p>A run that is started through a queue is created immediately, asleep. It is woken when it is next in order and
 * the queue has capacity. Both conditions depend only on the log, so every node dispatches the same runs at the same
 * log position, and limits hold across leader changes and crashes. {@link QueueLines} decides the order, and
 * {@link PlaceState} manages the permits of side effects.
 *
 * <p>This class never reads a wall clock; time advances only with commands. A queue that is waiting only for time to
 * pass emits {@link Applied.QueueDue}, and the leader proposes a command at that time.
 */
public final class QueueState {
  /**
   * The maximum number of queues. Like every constant here, it is part of the state machine and must be equal on all
   * nodes.
   */
  static final int MAX_QUEUES = 1_000;

  /**
   * The most waiters that one command dispatches or purges, since it delays all other commands. The rest follow
   * immediately with the next command.
   */
  public static final int MAX_AT_ONCE = 500;

  private final StateWriter writer;
  private final Signals signals;
  private final LiveKeys keys;
  private final QueueLines lines;
  private final PlaceState places;
  private final TreeMap<String, LiveQueue> queues = new TreeMap<>();

  /** Queues that the current command has changed, and that may now be able to dispatch. */
  private final Deque<LiveQueue> touched = new ArrayDeque<>();

  /** Queues that the current batch has changed. */
  private final List<LiveQueue> changed = new ArrayList<>();

  /** How many more waiters the current command may dispatch or purge. */
  private int left;

  public QueueState(StateWriter writer, Signals signals) {
    this.writer = writer;
    this.signals = signals;
    keys = new LiveKeys(writer);
    lines = new QueueLines(writer, keys);
    places = new PlaceState(writer, this, lines);
  }

  /** Reloads the in-memory state from the store. */
  public void load() {
    queues.clear();
    keys.clear();
    places.load();
    writer.queues(queue -> queues.put(queue.getName(), LiveQueue.decode(queue, writer.keys.ofQueue(queue.getName()))));
    queues.values().forEach(lines::load);
  }

  /** Returns the state of side effect permits. */
  public PlaceState places() {
    return places;
  }

  /** Returns a queue, or null if it does not exist. */
  public @Nullable LiveQueue find(String name) {
    return queues.get(name);
  }

  /** Returns all queues, ordered by name. */
  Collection<LiveQueue> all() {
    return queues.values();
  }

  /** How many runs wait in all queues. */
  public long waitingRuns() {
    long waiting = 0;
    for (LiveQueue queue : queues.values()) {
      waiting += queue.waiting - queue.waitingEffects;
    }
    return waiting;
  }

  /** Writes what the batch has changed. */
  public void write() {
    for (LiveQueue queue : changed) {
      queue.isChanged = false;
      if (!queue.isDeleted) {
        keys.write(queue);
        writer.put(writer.keys.queue(queue.name), queue.encode().toByteArray());
      }
    }
    changed.clear();
    places.write();
  }

  /** Marks a queue as changed, and schedules a dispatch attempt for the end of the command. */
  void touch(LiveQueue queue) {
    if (!queue.isTouched) {
      queue.isTouched = true;
      touched.addLast(queue);
    }
    changed(queue);
  }

  private void changed(LiveQueue queue) {
    if (!queue.isChanged) {
      queue.isChanged = true;
      changed.add(queue);
    }
  }

  // ------------------------------------------------------------------------------------------ the queues

  public void put(Command.PutQueue c) {
    Request.PutQueue wanted = c.wanted();
    Applied.Reception reception = put(queues.get(wanted.name()), wanted);
    LiveQueue queue = queues.get(wanted.name());
    if (queue != null && wanted.declared() && (reception == Applied.Reception.ACCEPTED || reception == Applied.Reception.KNOWN)) {
      queue.declare(wanted.limits());
      changed(queue);
    }
    writer.events.add(new Applied.Requested(wanted.name(), wanted.requestId(), reception));
  }

  private Applied.Reception put(@Nullable LiveQueue queue, Request.PutQueue wanted) {
    if (queue != null && (queue.limits().equals(wanted.limits()) || wanted.declared() && queue.isDeclared(wanted.limits()))) {
      return Applied.Reception.KNOWN;
    }
    if (!LiveQueue.isAs(wanted.seen(), queue)) {
      return Applied.Reception.QUEUE_CHANGED;
    }
    if (queue == null && queues.size() >= MAX_QUEUES) {
      return Applied.Reception.TOO_MANY_QUEUES;
    }
    LiveQueue present = queue;
    if (present == null) {
      present = new LiveQueue(wanted.name(), writer.keys.ofQueue(wanted.name()), wanted.limits(), writer.clockMs());
      queues.put(present.name, present);
      writer.events.add(new Applied.QueueDue(present.name, LiveQueue.NEVER));
    } else {
      boolean keys = present.limits().runningPerKey() != wanted.limits().runningPerKey();
      if (!present.limits().keptFor().equals(wanted.limits().keptFor())) {
        // Revoke cached permits: a process learns the new retention time only when it requests a permit.
        lend(present, Lending.NOT);
      }
      present.limits(wanted.limits(), writer.clockMs());
      if (keys) {
        lines.unblock(present);
      }
    }
    present.changed();
    touch(present);
    return Applied.Reception.ACCEPTED;
  }

  public void change(Command.ChangeQueue c) {
    LiveQueue queue = queues.get(c.wanted().name());
    writer.events.add(new Applied.Requested(c.wanted().name(), c.wanted().requestId(), change(queue, c.wanted())));
  }

  private Applied.Reception change(@Nullable LiveQueue queue, Request.ChangeQueue wanted) {
    boolean delete = wanted.kind() == Request.ChangeQueue.Kind.DELETE;
    if (queue == null) {
      // Deleting a queue twice succeeds twice.
      return delete ? Applied.Reception.KNOWN : Applied.Reception.NO_QUEUE;
    }
    if (isDone(queue, wanted)) {
      return Applied.Reception.KNOWN;
    }
    if (!LiveQueue.isAs(wanted.seen(), queue)) {
      return Applied.Reception.QUEUE_CHANGED;
    }
    if (delete && queue.waiting > 0) {
      return Applied.Reception.QUEUE_HOLDS_RUNS;
    }
    switch (wanted.kind()) {
      case PAUSE -> queue.paused = true;
      case RESUME -> {
        queue.paused = false;
        queue.draining = false;
      }
      case DRAIN -> queue.draining = true;
      case PURGE -> {
        queue.purgedBefore = queue.endOfTickets();
        queue.purgedBy = wanted.requestId();
      }
      case DELETE -> {
        queues.remove(queue.name);
        writer.delete(writer.keys.queue(queue.name));
        forget(queue);
        queue.isDeleted = true;
        lend(queue, Lending.NOT);
        writer.events.add(new Applied.QueueDue(queue.name, LiveQueue.NEVER));
        return Applied.Reception.ACCEPTED;
      }
    }
    queue.changed();
    touch(queue);
    return Applied.Reception.ACCEPTED;
  }

  /** Whether the change is already in effect. A client retries a request if it gets no response. */
  private static boolean isDone(LiveQueue queue, Request.ChangeQueue wanted) {
    return switch (wanted.kind()) {
      case PAUSE -> queue.paused;
      case RESUME -> !queue.paused && !queue.draining;
      case DRAIN -> queue.draining;
      case PURGE -> queue.purgedBy.equals(wanted.requestId());
      case DELETE -> false;
    };
  }

  /** Deletes a queue's permit records. Their holders continue without permits. */
  private void forget(LiveQueue queue) {
    lines.holders(queue).forEach(key -> keys.remove(queue, keys.get(queue, key)));
    List<byte[]> held = new ArrayList<>();
    writer.each(queue.keys.places(), (key, value) -> held.add(key));
    held.forEach(writer::delete);
  }

  /** Schedules a dispatch attempt for each named queue whose due time has passed. */
  public void due(Command.QueueDue d) {
    for (String name : d.names()) {
      LiveQueue queue = queues.get(name);
      if (queue != null && queue.dueMs <= writer.clockMs()) {
        touch(queue);
      }
    }
  }

  // ----------------------------------------------------------------------------------------- enqueueing

  /** Returns why the queue rejects an entry, or null if it accepts it. */
  public Applied.@Nullable Reception refusal(QueueEntry entry) {
    LiveQueue queue = queues.get(entry.queue());
    return queue == null ? Applied.Reception.QUEUE_GONE : refusalOf(queue, entry);
  }

  Applied.@Nullable Reception refusalOf(LiveQueue queue, QueueEntry entry) {
    if (queue.draining) {
      return Applied.Reception.QUEUE_DRAINS;
    }
    if (queue.waiting >= queue.limits().waiting()) {
      return Applied.Reception.QUEUE_FULL;
    }
    boolean taken = !entry.deduplicationKey().isEmpty() && writer.get(queue.keys.duplicate(entry.deduplicationKey())) != null;
    return taken ? Applied.Reception.DUPLICATE : null;
  }

  /** Allocates a ticket and returns the queue data to be stored with the run. */
  public RunInfo.Queued ticket(QueueEntry entry, long timeoutMs) {
    return new RunInfo.Queued(entry, queue(entry).nextTicket(), timeoutMs);
  }

  /**
   * Allocates a new ticket for a run that restarts from {@code source} after the permit was released. Returns null if
   * the source was not queued or its queue no longer exists.
   */
  public RunInfo.@Nullable Queued ticketAgain(RunInfo source, long timeoutMs) {
    RunInfo.Queued before = source.origin().queued();
    return before == null || !queues.containsKey(before.entry().queue())
        ? null
        : ticket(before.entry().withDeduplicationKey(""), timeoutMs);
  }

  private LiveQueue queue(QueueEntry entry) {
    LiveQueue queue = queues.get(entry.queue());
    if (queue == null) {
      throw new IllegalStateException("there is no queue " + entry.queue());
    }
    return queue;
  }

  /** Enqueues a newly created run and puts it to sleep. */
  public void enter(OpenRun run, RunInfo.Queued place) {
    QueueEntry entry = place.entry();
    LiveQueue queue = queue(entry);
    byte[] ref = ByteBuffer.allocate(QueueKeys.RUN_REF_BYTES).putLong(run.info.run()).putShort((short) run.info.slot()).array();
    lines.add(queue, entry, place.ticket(), ref);
    if (!entry.deduplicationKey().isEmpty()) {
      writer.put(queue.keys.duplicate(entry.deduplicationKey()), ref);
    }
    touch(queue);
    Instant now = Instant.ofEpochMilli(writer.clockMs());
    writer.events.add(new Applied.Started(run.info, true, writer.entryTerm, true));
    writer.rest(run, RunHead.NEVER, List.of(new RunActivity("", "queue", queue.name, 0, now, null, "", null, "", null)));
  }

  // ----------------------------------------------------------------------------------------- dispatching

  /** Allows another {@value #MAX_AT_ONCE} waiters to be dispatched or purged. Called once per command. */
  public void commandEnds() {
    left = MAX_AT_ONCE;
  }

  /** Removes finished runs from their queues and releases their permits and abandoned queue positions. */
  public void leaveEnded() {
    List<StateWriter.EndOfQueued> ended = writer.takeEndedOfQueues();
    if (!ended.isEmpty()) {
      ended.forEach(this::leave);
    }
    while (!writer.turnsGivenUp.isEmpty()) {
      places.giveUp(writer.turnsGivenUp.removeFirst());
    }
  }

  /** Releases the permits of the runs that a command has finished, and grants free permits to waiters. */
  public void settle() {
    leaveEnded();
    while (!touched.isEmpty()) {
      LiveQueue queue = touched.removeFirst();
      queue.isTouched = false;
      long dueMs = move(queue);
      if (dueMs != queue.dueMs || dueMs <= writer.clockMs()) {
        queue.dueMs = dueMs;
        writer.events.add(new Applied.QueueDue(queue.name, dueMs));
      }
      lend(queue, queue.lending());
    }
  }

  private void lend(LiveQueue queue, Lending lending) {
    if (queue.lent != lending) {
      queue.lent = lending;
      writer.events.add(new Applied.LendingChanged(queue.name, lending));
    }
  }

  /** Purges and dispatches as many waiters as allowed. Returns when more can be dispatched without any other event. */
  private long move(LiveQueue queue) {
    while (queue.purgedBefore > 0) {
      if (left == 0) {
        return writer.clockMs();
      }
      purgeNext(queue);
    }
    while (queue.waiting > 0 && !queue.paused && !queue.isFull()) {
      int priority = lines.nextPriority(queue);
      if (priority == 0) {
        // Every key with waiters is at its concurrency limit.
        return LiveQueue.NEVER;
      }
      long nextMs = queue.nextMs();
      if (left == 0 || nextMs > writer.clockMs()) {
        return Math.max(nextMs, writer.clockMs());
      }
      QueueLines.Next next = lines.begin(queue, priority);
      if (QueueKeys.isRun(next.ref())) {
        begin(queue, next);
      } else {
        places.given(queue, next);
      }
      left--;
    }
    return LiveQueue.NEVER;
  }

  private void purgeNext(LiveQueue queue) {
    long[] first = {Long.MAX_VALUE};
    byte[][] ref = {new byte[0]};
    writer.scan(
        queue.keys.tickets(queue.firstTicket()),
        (key, value) -> {
          first[0] = QueueKeys.number(key);
          ref[0] = value;
          return false;
        });
    if (first[0] >= queue.purgedBefore) {
      queue.purgedBefore = 0;
      return;
    }
    queue.firstTicket(first[0]);
    if (QueueKeys.isRun(ref[0])) {
      signals.stop(open(ref[0]), RunStatus.TERMINATED, "queue " + queue.name + " was purged");
      leaveEnded();
    } else {
      places.purged(ref[0]);
    }
    left--;
  }

  private OpenRun open(byte[] ref) {
    ByteBuffer in = ByteBuffer.wrap(ref);
    long run = in.getLong();
    OpenRun open = writer.open(in.getShort(), run);
    if (open == null) {
      throw new IllegalStateException("run " + run + " is still queued but has already finished");
    }
    return open;
  }

  private void begin(LiveQueue queue, QueueLines.Next next) {
    OpenRun run = open(next.ref());
    RunInfo.Queued place = run.info.origin().queued();
    if (place == null) {
      throw new IllegalStateException(run.info + " is in queue " + queue.name + " but was not started through it");
    }
    forgetDuplicate(queue, place);
    writer.putNew(queue.keys.place(run.info.run()), place(run.info, next.key(), writer.clockMs()));
    writer.begins(run, writer.deadlineMs(place.timeoutMs(), 0));
  }

  private static byte[] place(RunInfo run, String key, long sinceMs) {
    return WorkflowProto.QueuePlace.newBuilder()
        .setRun(WorkflowProto.RunRef.newBuilder().setRun(run.run()).setSlot(run.slot()))
        .setKey(key)
        .setSinceMs(sinceMs)
        .build()
        .toByteArray();
  }

  private void forgetDuplicate(LiveQueue queue, RunInfo.Queued place) {
    if (!place.entry().deduplicationKey().isEmpty()) {
      writer.delete(queue.keys.duplicate(place.entry().deduplicationKey()));
    }
  }

  // ------------------------------------------------------------------------------------------ releasing

  /**
   * Releases the permit of a run that is suspended for at least the queue's long-sleep threshold. The wait is measured
   * from when the last of its branches started waiting.
   */
  public void rests(RunInfo run, long wakeMs, List<RunActivity> waits) {
    RunInfo.Queued place = run.origin().queued();
    LiveQueue queue = place == null ? null : queues.get(place.entry().queue());
    long longMs = queue == null ? 0 : queue.limits().longSleep().toMillis();
    if (queue == null || longMs == 0 || wakeMs - longMs < waits.stream().mapToLong(wait -> wait.since().toEpochMilli()).max().orElse(writer.clockMs())) {
      return;
    }
    byte[] held = writer.get(queue.keys.place(run.run()));
    if (held != null) {
      writer.delete(queue.keys.place(run.run()));
      lines.free(queue, Stored.parse(WorkflowProto.QueuePlace.parser(), held).getKey());
      touch(queue);
    }
  }

  /** Dequeues a finished run, or releases its permit, or passes the permit to the run that continues it. */
  private void leave(StateWriter.EndOfQueued end) {
    RunInfo run = end.run();
    RunInfo.Queued place = run.origin().queued();
    LiveQueue queue = place == null ? null : queues.get(place.entry().queue());
    if (queue == null || place == null) {
      return;
    }
    if (end.waited()) {
      forgetDuplicate(queue, place);
      lines.remove(queue, place.entry().key(), place.entry().priority(), place.ticket());
      touch(queue);
      return;
    }
    byte[] held = writer.get(queue.keys.place(run.run()));
    if (held == null) {
      // The run released its permit before a long sleep, or the queue has been deleted and recreated.
      return;
    }
    writer.delete(queue.keys.place(run.run()));
    WorkflowProto.QueuePlace before = Stored.parse(WorkflowProto.QueuePlace.parser(), held);
    RunInfo next = end.goesOn() ? writer.info(run.workflowId()) : null;
    if (next != null && next.origin().previous() == run.run() && place.equals(next.origin().queued())) {
      // The run continued as new, and the new run inherits its permit.
      writer.putNew(queue.keys.place(next.run()), place(next, before.getKey(), before.getSinceMs()));
      changed(queue);
      return;
    }
    lines.free(queue, before.getKey());
    touch(queue);
  }
}
