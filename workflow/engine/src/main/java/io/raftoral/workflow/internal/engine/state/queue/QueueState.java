package io.raftoral.workflow.internal.engine.state.queue;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.internal.engine.state.codec.QueueKeys;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.PausedTime;
import io.raftoral.workflow.internal.engine.state.model.PermitReuse;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.OpenRun;
import io.raftoral.workflow.internal.engine.state.store.StateWriter;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.PauseQueues;
import io.raftoral.workflow.internal.wire.Request;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The part of the state machine that manages queues and dispatches their waiters.
 *
 * <p>A run that is started through a queue is created immediately, asleep. It is woken when it is
 * next in order and the queue has capacity. Both conditions depend only on the log, so every node
 * dispatches the same runs at the same log position, and limits hold across leader changes and
 * crashes. {@link QueueScheduler} decides the order, and {@link PermitState} manages the permits of
 * side effects.
 *
 * <p>This class never reads a wall clock; time advances only with commands. A queue that is waiting
 * only for time to pass emits {@link Applied.QueueDue}, and the leader proposes a command at that
 * time.
 */
public final class QueueState {
  /**
   * The maximum number of queues. Like every constant here, it is part of the state machine and
   * must be equal on all nodes.
   */
  static final int MAX_QUEUES = 1_000;

  /**
   * The most waiters that one command dispatches or purges, since it delays all other commands. The
   * rest follow immediately with the next command.
   */
  public static final int MAX_WAITERS_PER_COMMAND = 500;

  /**
   * After this many waiters that deferred work had yet to reach, a dispatch leaves the others to
   * its steps. Continuing at once would fill the log with expensive commands.
   */
  private static final int MAX_CATCH_UPS = 16;

  private static final long CATCH_UP_PAUSE_MS = 1_000;

  private final StateWriter writer;
  private final BiConsumer<OpenRun, String> terminateRun;

  /** Applies a deferred termination or cancellation to a run; true if any run has changed. */
  private final Predicate<Command.RunRef> catchUp;

  private final ConcurrencyKeyTable keys;
  private final QueueScheduler scheduler;
  private final PermitState permits;
  private final QueueSweeps sweeps;
  private final TreeMap<String, LiveQueue> queues = new TreeMap<>();

  /** Queues that the current command has changed, and that may now be able to dispatch. */
  private final Deque<LiveQueue> pendingDispatch = new ArrayDeque<>();

  /** Queues that the current batch has changed. */
  private final List<LiveQueue> changed = new ArrayList<>();

  /** How many more waiters the current command may dispatch or purge. */
  private int remainingBudget;

  private int remainingCatchUps;

  public QueueState(
      StateWriter writer,
      BiConsumer<OpenRun, String> terminateRun,
      Predicate<Command.RunRef> catchUp) {
    this.catchUp = catchUp;
    this.writer = writer;
    this.terminateRun = terminateRun;
    keys = new ConcurrencyKeyTable(writer);
    scheduler = new QueueScheduler(writer, keys);
    permits = new PermitState(writer, this, scheduler);
    sweeps = new QueueSweeps(writer, this, keys, scheduler);
  }

  /** Continues deferred deletions and changes of per-key limits. */
  public void step() {
    sweeps.step();
  }

  /** Reloads the in-memory state from the store. */
  public void load() {
    queues.clear();
    keys.clear();
    permits.load();
    writer.queues(queue ->
        queues.put(
            queue.getName(), LiveQueue.decode(queue, writer.keys.queueKeys(queue.getName()))));
    queues.values().forEach(scheduler::load);
  }

  /** Returns the state of side effect permits. */
  public PermitState permits() {
    return permits;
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
    permits.write();
  }

  /** Marks a queue as changed, and schedules a dispatch attempt for the end of the command. */
  void scheduleDispatch(LiveQueue queue) {
    if (!queue.isDispatchPending) {
      queue.isDispatchPending = true;
      pendingDispatch.addLast(queue);
    }
    markDirty(queue);
  }

  /** Schedules a dispatch attempt for every queue. */
  public void scheduleAll() {
    queues.values().forEach(this::scheduleDispatch);
  }

  private void markDirty(LiveQueue queue) {
    if (!queue.isChanged) {
      queue.isChanged = true;
      changed.add(queue);
    }
  }

  public void put(Command.PutQueue c) {
    Request.PutQueue request = c.request();
    Applied.RequestStatus status = put(queues.get(request.name()), request);
    LiveQueue queue = queues.get(request.name());
    if (queue != null
        && request.declared()
        && (status == Applied.RequestStatus.ACCEPTED || status == Applied.RequestStatus.KNOWN)) {
      queue.declare(request.limits());
      markDirty(queue);
    }
    writer.events.add(new Applied.RequestHandled(request.name(), request.requestId(), status));
  }

  private Applied.RequestStatus put(@Nullable LiveQueue queue, Request.PutQueue request) {
    if (queue != null
        && (queue.limits().equals(request.limits())
            || request.declared() && queue.isDeclared(request.limits()))) {
      return Applied.RequestStatus.KNOWN;
    }
    if (!LiveQueue.matchesRevision(request.seen(), queue)) {
      return Applied.RequestStatus.QUEUE_CHANGED;
    }
    if (queue == null && queues.size() >= MAX_QUEUES) {
      return Applied.RequestStatus.TOO_MANY_QUEUES;
    }
    if (queue == null && writer.deferred.isSweeping(request.name())) {
      return Applied.RequestStatus.BUSY;
    }
    LiveQueue target = queue;
    if (target == null) {
      target =
          new LiveQueue(
              request.name(),
              writer.keys.queueKeys(request.name()),
              request.limits(),
              writer.clockMs());
      queues.put(target.name, target);
      writer.events.add(new Applied.QueueDue(target.name, LiveQueue.NEVER));
    } else {
      boolean perKeyLimitChanged =
          target.limits().runningPerKey() != request.limits().runningPerKey();
      if (!target.limits().keptFor().equals(request.limits().keptFor())) {
        // Revoke cached permits: a process learns the new retention time only when it requests a
        // permit.
        publishReusePolicy(target, PermitReuse.NONE);
      }
      target.updateLimits(request.limits(), writer.clockMs());
      if (perKeyLimitChanged && !sweeps.beginIfLarge(target)) {
        scheduler.applyPerKeyLimit(target);
      }
    }
    target.incrementRevision();
    scheduleDispatch(target);
    return Applied.RequestStatus.ACCEPTED;
  }

  public void change(Command.ChangeQueue c) {
    LiveQueue queue = queues.get(c.request().name());
    writer.events.add(
        new Applied.RequestHandled(
            c.request().name(), c.request().requestId(), change(queue, c.request())));
  }

  private Applied.RequestStatus change(@Nullable LiveQueue queue, Request.ChangeQueue request) {
    boolean delete = request.kind() == Request.ChangeQueue.Kind.DELETE;
    if (queue == null) {
      // Deleting a queue twice succeeds twice.
      return delete ? Applied.RequestStatus.KNOWN : Applied.RequestStatus.NO_QUEUE;
    }
    if (isAlreadyApplied(queue, request)) {
      return Applied.RequestStatus.KNOWN;
    }
    if (!LiveQueue.matchesRevision(request.seen(), queue)) {
      return Applied.RequestStatus.QUEUE_CHANGED;
    }
    if (delete && queue.waiting > 0) {
      return Applied.RequestStatus.QUEUE_HOLDS_RUNS;
    }
    switch (request.kind()) {
      case PAUSE -> queue.paused = true;
      case RESUME -> {
        queue.paused = false;
        queue.draining = false;
      }
      case DRAIN -> queue.draining = true;
      case PURGE -> {
        queue.purgedBefore = queue.endOfTickets();
        queue.purgeRequestId = request.requestId();
      }
      case DELETE -> {
        queues.remove(queue.name);
        writer.delete(writer.keys.queue(queue.name));
        if (!sweeps.beginIfLarge(queue)) {
          deletePermits(queue);
        }
        queue.isDeleted = true;
        publishReusePolicy(queue, PermitReuse.NONE);
        writer.events.add(new Applied.QueueDue(queue.name, LiveQueue.NEVER));
        return Applied.RequestStatus.ACCEPTED;
      }
    }
    queue.incrementRevision();
    scheduleDispatch(queue);
    return Applied.RequestStatus.ACCEPTED;
  }

  /**
   * Pauses or resumes a workflow type by means of its pause queue (decision 0127). That queue is
   * kept afterwards, because a held side effect may have to request its permit again.
   */
  public void pauseType(Request.PauseType request) {
    String name = PauseQueues.nameOf(request.type());
    Applied.RequestStatus status =
        request.resume() && !queues.containsKey(name)
            ? Applied.RequestStatus.KNOWN
            : put(
                queues.get(name),
                new Request.PutQueue(name, request.limits(), false, request.requestId()));
    LiveQueue queue = queues.get(name);
    if (queue != null && queue.paused == request.resume()) {
      queue.paused = !request.resume();
      WorkflowProto.Queue.Pause previous = queue.typePause;
      PausedTime pausedTime =
          writer.meta.format() < Format.ELEVENTH
              ? PausedTime.NONE
              : pausedTime(request.type()).with(queue.paused, writer.clockMs());
      queue.typePause =
          WorkflowProto.Queue.Pause.newBuilder()
              .setType(request.type())
              .setSinceMs(
                  queue.paused || previous == null ? writer.clockMs() : previous.getSinceMs())
              .setUntilMs(queue.paused ? RunHead.NEVER : writer.clockMs())
              .addAllBoundsMs(pausedTime.boundsMs())
              .build();
      writer.events.add(
          new Applied.TypePaused(
              request.type(),
              queue.typePause.getSinceMs(),
              queue.typePause.getUntilMs(),
              pausedTime));
      scheduleDispatch(queue);
      status = Applied.RequestStatus.ACCEPTED;
    }
    writer.events.add(new Applied.RequestHandled(request.type(), request.requestId(), status));
  }

  public PausedTime pausedTime(String type) {
    LiveQueue queue = queues.get(PauseQueues.nameOf(type));
    WorkflowProto.Queue.Pause pause = queue == null ? null : queue.typePause;
    return pause == null ? PausedTime.NONE : new PausedTime(pause.getBoundsMsList());
  }

  /** Whether the change is already in effect. A client retries a request if it gets no response. */
  private static boolean isAlreadyApplied(LiveQueue queue, Request.ChangeQueue request) {
    return switch (request.kind()) {
      case PAUSE -> queue.paused;
      case RESUME -> !queue.paused && !queue.draining;
      case DRAIN -> queue.draining;
      case PURGE -> queue.purgeRequestId.equals(request.requestId());
      case DELETE -> false;
    };
  }

  /** Deletes a queue's permit records. Their holders continue without permits. */
  private void deletePermits(LiveQueue queue) {
    scheduler.keysWithPermits(queue).forEach(key -> keys.remove(queue, keys.get(queue, key)));
    List<byte[]> permitKeys = new ArrayList<>();
    writer.forEach(queue.keys.permits(), (key, value) -> permitKeys.add(key));
    permitKeys.forEach(writer::delete);
  }

  /** Schedules a dispatch attempt for each named queue whose due time has passed. */
  public void applyDue(Command.QueueDue d) {
    for (String name : d.names()) {
      LiveQueue queue = queues.get(name);
      if (queue != null && queue.dueMs <= writer.clockMs()) {
        scheduleDispatch(queue);
      }
    }
  }

  /** Returns why the queue rejects an entry, or null if it accepts it. */
  public Applied.@Nullable RequestStatus rejectionReason(QueueEntry entry) {
    LiveQueue queue = queues.get(entry.queue());
    return queue == null ? Applied.RequestStatus.QUEUE_GONE : rejectionReasonIn(queue, entry);
  }

  Applied.@Nullable RequestStatus rejectionReasonIn(LiveQueue queue, QueueEntry entry) {
    if (queue.draining) {
      return Applied.RequestStatus.QUEUE_DRAINS;
    }
    if (queue.waiting >= queue.limits().waiting()) {
      return Applied.RequestStatus.QUEUE_FULL;
    }
    boolean isDuplicate =
        !entry.deduplicationKey().isEmpty()
            && writer.get(queue.keys.deduplication(entry.deduplicationKey())) != null;
    return isDuplicate ? Applied.RequestStatus.DUPLICATE : null;
  }

  /** Returns the queued run that holds an entry's deduplication key, or null if there is none. */
  public @Nullable RunInfo deduplicationKeyHolder(@Nullable QueueEntry entry) {
    if (entry == null || entry.deduplicationKey().isEmpty()) {
      return null;
    }
    LiveQueue queue = queues.get(entry.queue());
    byte[] stored =
        queue == null ? null : writer.get(queue.keys.deduplication(entry.deduplicationKey()));
    if (stored == null) {
      return null;
    }
    ByteBuffer ref = ByteBuffer.wrap(stored);
    long run = ref.getLong();
    return writer.info(Short.toUnsignedInt(ref.getShort()), run);
  }

  /** Allocates a ticket and returns the queue data to be stored with the run. */
  public RunInfo.Queued allocateTicket(QueueEntry entry, long timeoutMs) {
    return new RunInfo.Queued(entry, requireQueue(entry).nextTicket(), timeoutMs);
  }

  /**
   * Allocates a new ticket for a run that restarts from {@code source} after the permit was
   * released. Returns null if the source was not queued or its queue no longer exists.
   */
  public RunInfo.@Nullable Queued allocateTicketForRestart(RunInfo source, long timeoutMs) {
    RunInfo.Queued before = source.origin().queued();
    return before == null || !queues.containsKey(before.entry().queue())
        ? null
        : allocateTicket(before.entry().withDeduplicationKey(""), timeoutMs);
  }

  private LiveQueue requireQueue(QueueEntry entry) {
    LiveQueue queue = queues.get(entry.queue());
    if (queue == null) {
      throw new IllegalStateException("there is no queue " + entry.queue());
    }
    return queue;
  }

  /** Enqueues a newly created run and puts it to sleep. */
  public void enqueue(OpenRun run, RunInfo.Queued queued) {
    QueueEntry entry = queued.entry();
    LiveQueue queue = requireQueue(entry);
    byte[] ref =
        ByteBuffer.allocate(QueueKeys.RUN_REF_BYTES)
            .putLong(run.info.run())
            .putShort((short) run.info.slot())
            .array();
    scheduler.add(queue, entry, queued.ticket(), ref);
    if (!entry.deduplicationKey().isEmpty()) {
      writer.put(queue.keys.deduplication(entry.deduplicationKey()), ref);
    }
    scheduleDispatch(queue);
    Instant now = Instant.ofEpochMilli(writer.clockMs());
    writer.events.add(new Applied.Started(run.info, true, writer.entryTerm, true));
    writer.putToSleep(
        run,
        RunHead.NEVER,
        List.of(new RunActivity("", "queue", queue.name, 0, now, null, "", null, "", null, null)));
  }

  /**
   * Allows another {@value #MAX_WAITERS_PER_COMMAND} waiters to be dispatched or purged. Called
   * once per command.
   */
  public void resetCommandBudget() {
    remainingBudget = MAX_WAITERS_PER_COMMAND;
    remainingCatchUps = MAX_CATCH_UPS;
  }

  /**
   * Removes finished runs from their queues and releases their permits and abandoned queue
   * positions.
   */
  public void releaseEndedRuns() {
    List<StateWriter.EndedQueuedRun> ended = writer.takeEndedQueuedRuns();
    if (!ended.isEmpty()) {
      ended.forEach(this::releaseEndedRun);
    }
    while (!writer.abandonedWaiters.isEmpty()) {
      permits.releaseParked(writer.abandonedWaiters.removeFirst());
    }
  }

  /**
   * Releases the permits of the runs that a command has finished, and grants free permits to
   * waiters.
   */
  public void dispatchPending() {
    releaseEndedRuns();
    while (!pendingDispatch.isEmpty()) {
      LiveQueue queue = pendingDispatch.removeFirst();
      queue.isDispatchPending = false;
      long dueMs = dispatch(queue);
      if (dueMs != queue.dueMs || dueMs <= writer.clockMs()) {
        queue.dueMs = dueMs;
        writer.events.add(new Applied.QueueDue(queue.name, dueMs));
      }
      publishReusePolicy(queue, queue.lending());
    }
  }

  private void publishReusePolicy(LiveQueue queue, PermitReuse lending) {
    if (queue.publishedLending != lending) {
      queue.publishedLending = lending;
      writer.events.add(new Applied.PermitReuseChanged(queue.name, lending));
    }
  }

  /**
   * Purges and dispatches as many waiters as allowed. Returns when more can be dispatched without
   * any other event.
   */
  private long dispatch(LiveQueue queue) {
    while (queue.purgedBefore > 0) {
      if (!hasBudget()) {
        return writer.clockMs();
      }
      purgeNext(queue);
    }
    if (writer.deferred.isSweeping(queue.name)) {
      return LiveQueue.NEVER;
    }
    while (queue.waiting > 0 && !queue.paused && !queue.isFull() && !writer.recovery.getAllHeld()) {
      int priority = scheduler.nextPriority(queue);
      if (priority == 0) {
        // Every key with waiters is at its concurrency limit.
        return LiveQueue.NEVER;
      }
      long nextMs = queue.nextAllowedStartMs();
      if (!hasBudget() || nextMs > writer.clockMs()) {
        return Math.max(nextMs, writer.clockMs());
      }
      if (writer.deferred.isPending() && catchUp.test(runOf(scheduler.peek(queue, priority)))) {
        // Keeps the release from scheduling this dispatch again.
        boolean wasPending = queue.isDispatchPending;
        queue.isDispatchPending = true;
        releaseEndedRuns();
        queue.isDispatchPending = wasPending;
        if (--remainingCatchUps <= 0) {
          return writer.clockMs() + CATCH_UP_PAUSE_MS;
        }
        continue;
      }
      QueueScheduler.Dispatched next = scheduler.dispatchNext(queue, priority);
      if (QueueKeys.isRun(next.ref())) {
        startQueuedRun(queue, next);
      } else {
        permits.onDispatched(queue, next);
      }
      remainingBudget--;
    }
    return LiveQueue.NEVER;
  }

  private boolean hasBudget() {
    return remainingBudget > 0 && writer.deferred.hasBudget();
  }

  private Command.RunRef runOf(byte[] waiter) {
    ByteBuffer in = ByteBuffer.wrap(waiter);
    return QueueKeys.isRun(waiter)
        ? new Command.RunRef(in.getLong(), in.getShort())
        : permits.runOf(waiter);
  }

  private void purgeNext(LiveQueue queue) {
    long[] first = {Long.MAX_VALUE};
    byte[][] ref = {new byte[0]};
    writer.scan(
        queue.keys.tickets(queue.firstTicket()),
        (key, value) -> {
          first[0] = QueueKeys.trailingNumber(key);
          ref[0] = value;
          return false;
        });
    if (first[0] >= queue.purgedBefore) {
      queue.purgedBefore = 0;
      return;
    }
    queue.setFirstTicket(first[0]);
    if (QueueKeys.isRun(ref[0])) {
      OpenRun run = requireOpenRun(ref[0]);
      writer.deferred.chargeRead(run.info.inputBytes());
      terminateRun.accept(run, "queue " + queue.name + " was purged");
      releaseEndedRuns();
    } else {
      permits.rejectPurged(ref[0]);
    }
    remainingBudget--;
  }

  private OpenRun requireOpenRun(byte[] ref) {
    ByteBuffer in = ByteBuffer.wrap(ref);
    long run = in.getLong();
    OpenRun open = writer.openRun(in.getShort(), run);
    if (open == null) {
      throw new IllegalStateException("run " + run + " is still queued but has already finished");
    }
    return open;
  }

  private void startQueuedRun(LiveQueue queue, QueueScheduler.Dispatched next) {
    OpenRun run = requireOpenRun(next.ref());
    RunInfo.Queued queued = run.info.origin().queued();
    if (queued == null) {
      throw new IllegalStateException(
          run.info + " is in queue " + queue.name + " but was not started through it");
    }
    releaseDeduplicationKey(queue, queued);
    writer.putNew(
        queue.keys.permit(run.info.run()), encodePermit(run.info, next.key(), writer.clockMs()));
    writer.wakeDispatched(run, writer.deadlineMs(queued.timeoutMs(), 0));
  }

  private static byte[] encodePermit(RunInfo run, String key, long sinceMs) {
    return WorkflowProto.QueuePlace.newBuilder()
        .setRun(WorkflowProto.RunRef.newBuilder().setRun(run.run()).setSlot(run.slot()))
        .setKey(key)
        .setSinceMs(sinceMs)
        .build()
        .toByteArray();
  }

  private void releaseDeduplicationKey(LiveQueue queue, RunInfo.Queued queued) {
    if (!queued.entry().deduplicationKey().isEmpty()) {
      writer.delete(queue.keys.deduplication(queued.entry().deduplicationKey()));
    }
  }

  /**
   * Releases the permit of a run that is suspended for at least the queue's long-sleep threshold.
   * The wait is measured from when the last of its branches started waiting.
   */
  public void releasePermitIfLongSleep(RunInfo run, long wakeMs, List<RunActivity> waits) {
    RunInfo.Queued queued = run.origin().queued();
    LiveQueue queue = queued == null ? null : queues.get(queued.entry().queue());
    long longSleepMs = queue == null ? 0 : queue.limits().longSleep().toMillis();
    if (queue == null
        || longSleepMs == 0
        || wakeMs - longSleepMs
            < waits.stream()
                .mapToLong(wait -> wait.since().toEpochMilli())
                .max()
                .orElse(writer.clockMs())) {
      return;
    }
    byte[] storedPermit = writer.get(queue.keys.permit(run.run()));
    if (storedPermit != null) {
      writer.delete(queue.keys.permit(run.run()));
      scheduler.releaseRunPermit(
          queue, RecordCodec.parse(WorkflowProto.QueuePlace.parser(), storedPermit).getKey());
      scheduleDispatch(queue);
    }
  }

  /**
   * Dequeues a finished run, or releases its permit, or passes the permit to the run that continues
   * it.
   */
  private void releaseEndedRun(StateWriter.EndedQueuedRun end) {
    RunInfo run = end.run();
    RunInfo.Queued queued = run.origin().queued();
    LiveQueue queue = queued == null ? null : queues.get(queued.entry().queue());
    if (queue == null || queued == null) {
      return;
    }
    if (end.wasQueued()) {
      releaseDeduplicationKey(queue, queued);
      scheduler.remove(queue, queued.entry().key(), queued.entry().priority(), queued.ticket());
      scheduleDispatch(queue);
      return;
    }
    byte[] storedPermit = writer.get(queue.keys.permit(run.run()));
    if (storedPermit == null) {
      // The run released its permit before a long sleep, or the queue has been deleted and
      // recreated.
      return;
    }
    writer.delete(queue.keys.permit(run.run()));
    WorkflowProto.QueuePlace before =
        RecordCodec.parse(WorkflowProto.QueuePlace.parser(), storedPermit);
    RunInfo next = end.continuedAsNew() ? writer.info(run.workflowId()) : null;
    if (next != null
        && next.origin().previous() == run.run()
        && queued.equals(next.origin().queued())) {
      // The run continued as new, and the new run inherits its permit.
      writer.putNew(
          queue.keys.permit(next.run()), encodePermit(next, before.getKey(), before.getSinceMs()));
      markDirty(queue);
      return;
    }
    scheduler.releaseRunPermit(queue, before.getKey());
    scheduleDispatch(queue);
  }
}
