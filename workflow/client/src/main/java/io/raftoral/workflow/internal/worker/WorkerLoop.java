package io.raftoral.workflow.internal.worker;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.Tasks;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.TaskExecution;
import io.raftoral.workflow.internal.wire.TaskProtocol;
import io.raftoral.workflow.internal.wire.TaskReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The worker's side of the protocol: polls every node, takes tasks up to its free capacity, renews
 * their leases and delivers their results.
 *
 * <p>An <em>exchange</em> is one {@link Request.ExchangeTasks} request, which delivers heartbeats
 * and results. A <em>take</em> is an exchange that also asks for new tasks.
 *
 * <p>Every event, such as a response, a timer or a finished task, changes the state under one lock.
 * {@link #advance} then derives the requests that are due, which are sent after the lock is
 * released. Nothing here blocks.
 *
 * <p>Rule <b>Lease</b>: the worker counts 85% of a lease from before it sent a request, and the
 * node counts all of it from when it received that request. Unless the worker is paused, it has
 * therefore interrupted a task before the node gives up on it.
 *
 * <p>If a node does not confirm a report, the worker also sends heartbeats for that task to all
 * other nodes. The node that accepts one has adopted the task, and gets its further reports.
 */
final class WorkerLoop implements Worker {
  private static final Logger LOG = QueuedLog.of(WorkerLoop.class);

  private static final int LEASE_PERCENT = 85;
  private static final long MAX_HEARTBEAT_MS = 2_000;
  private static final long PROGRESS_COALESCE_MS = 100;
  private static final long MAX_RETRY_MS = 250;
  private static final long MEMBERS_REFRESH_MS = 10_000;
  private static final long FIRST_BACKOFF_MS = 50;
  private static final long MAX_BACKOFF_MS = 1_000;

  /** How long a node with tasks may be passed over in favour of one that is due a report anyway. */
  private static final long FAIRNESS_MS = 50;

  /** How long a shutdown waits for interrupted tasks and their reports. */
  private static final long INTERRUPT_GRACE_MS = 1_000;

  /** The maximum number of exchanges in flight to one node. */
  private static final int MAX_EXCHANGES = 4;

  private static final long NEVER = Long.MAX_VALUE;

  private final WorkerRuntime runtime;
  private final String name;
  private final Map<String, TaskRunner.Handler<?, ?>> handlers;
  private final List<String> names;
  private final Envelopes envelopes;
  private final int concurrency;
  private final long leaseMs;
  private final long heartbeatMs;
  private final long retryMs;
  private final long requestTimeoutMs;
  private final String takePrefix;
  private final CompletableFuture<@Nullable Void> closed = new CompletableFuture<>();
  private final ReentrantLock lock = new ReentrantLock();

  private volatile boolean connected;

  // Guarded by the lock.
  private final Map<String, NodeLink> links = new TreeMap<>();

  /** What to do once the lock is released. */
  private List<Runnable> actions = new ArrayList<>();

  private int running;

  /** The capacity that is reserved for the tasks that in-flight requests may return. */
  private int reservedCapacity;

  private final AbandonedHandlers abandoned = new AbandonedHandlers();
  private long takeCounter;
  private long membersDueMs;
  private boolean membersProblemLogged;
  private long timerMs = NEVER;

  /** When a shutdown interrupts the remaining tasks; {@link #NEVER} until the worker is closed. */
  private long shutdownMs = NEVER;

  private boolean terminated;

  /** The worker's view of one node. */
  private static final class NodeLink {
    final String node;
    final Map<String, LeasedTask> tasks = new LinkedHashMap<>();
    String address = "";
    boolean member = true;

    /** Whether the node has said that tasks are waiting. */
    boolean hasTasks;

    /** Whether the node has woken this worker's poll, and has not been sent an exchange since. */
    boolean woken;

    boolean polling;
    boolean taking;
    int exchanges;

    /** The ID of a take whose response was lost. Repeating it recovers the executions. */
    @Nullable String lostTakeId;

    long lastTakeMs;
    long lastRequestMs;
    long pausedUntilMs;
    int failures;

    /** How many requests are in flight that ask whether the node has adopted tasks. */
    int searches;

    long searchDueMs;

    NodeLink(String node, long nowMs) {
      this.node = node;
      lastTakeMs = nowMs;
      lastRequestMs = nowMs;
      pausedUntilMs = nowMs;
      searchDueMs = nowMs;
    }
  }

  /** An execution, from its receipt until the node has acknowledged its last report. */
  private static final class LeasedTask {
    final String id;
    final String description;
    long leaseEndMs;
    long lastReportMs;
    long reportDueMs;
    boolean reportInFlight;

    /** Whether its node has not confirmed the last report, so that another node may own it. */
    boolean unconfirmed;

    /** The progress that was sent last. A failed node may not have replicated it. */
    byte @Nullable [] sentProgress;

    byte @Nullable [] progress;

    /** The last report; null while the task runs. */
    @Nullable TaskReport outcome;

    Runnable interrupt = () -> {};
    volatile boolean stopped;

    LeasedTask(TaskExecution execution) {
      id = execution.id();
      description =
          "task " + execution.effect().effect() + " of " + execution.effect().workflowId();
    }
  }

  WorkerLoop(
      WorkerRuntime runtime,
      String name,
      Map<String, TaskRunner.Handler<?, ?>> handlers,
      Envelopes envelopes,
      int concurrency,
      long leaseMs) {
    this.runtime = runtime;
    this.name = name;
    this.handlers = handlers;
    this.envelopes = envelopes;
    this.concurrency = concurrency;
    this.leaseMs = leaseMs;
    names = List.copyOf(handlers.keySet());
    heartbeatMs = Math.min(MAX_HEARTBEAT_MS, leaseMs / 5);
    retryMs = Math.min(MAX_RETRY_MS, heartbeatMs / 4);
    requestTimeoutMs = Math.min(TaskProtocol.POLL_MS, leaseMs / 4);
    takePrefix = Long.toHexString(runtime.randomLong()) + ".";
    membersDueMs = runtime.nowMs();
  }

  void start() {
    LOG.info("Worker {} handles {} with a concurrency of {}", name, names, concurrency);
    update(() -> {});
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public boolean hasConnected() {
    return connected;
  }

  @Override
  public int running() {
    lock.lock();
    try {
      return running;
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void close(Duration timeout) {
    long timeoutMs =
        timeout.compareTo(Duration.ofDays(365)) < 0
            ? Math.max(0, timeout.toMillis())
            : Duration.ofDays(365).toMillis();
    update(() -> shutdownMs = Math.min(shutdownMs, runtime.nowMs() + timeoutMs));
    runtime.await(closed);
  }

  private void update(Runnable event) {
    List<Runnable> due;
    lock.lock();
    try {
      event.run();
      if (!terminated) {
        advance(runtime.nowMs());
      }
      due = actions;
      actions = new ArrayList<>();
    } finally {
      lock.unlock();
    }
    due.forEach(Runnable::run);
  }

  private void advance(long nowMs) {
    links.values().forEach(link -> expireLeases(link, nowMs));
    links.values().removeIf(link -> !link.member && link.tasks.isEmpty() && link.exchanges == 0);
    if (runtime.isDisconnected()
        || shutdownMs != NEVER && (isDrained() || nowMs >= shutdownMs + INTERRUPT_GRACE_MS)) {
      terminate();
      return;
    }
    if (nowMs >= membersDueMs) {
      refreshMembers();
    }
    NodeLink taskSource = chooseTaskSource(nowMs);
    if (taskSource != null) {
      exchange(taskSource, true, nowMs);
    }
    for (NodeLink link : links.values()) {
      if (canSend(link, nowMs)) {
        boolean recovers = link.lostTakeId != null && !link.taking;
        // A busy worker does not poll, and would otherwise disappear from the node's list of
        // workers.
        boolean overdue =
            link.member && !link.polling && nowMs - link.lastRequestMs >= TaskProtocol.POLL_MS;
        // An exchange that takes nothing makes the node wake another worker.
        boolean declines = link.woken && (running >= concurrency || shutdownMs != NEVER);
        if (recovers || overdue || declines || hasReportDue(link, nowMs)) {
          exchange(link, recovers, nowMs);
        }
        if (link.member && !link.hasTasks && !link.polling && !link.taking && shutdownMs == NEVER) {
          poll(link, nowMs);
        }
      }
    }
    abandoned.check(name, nowMs, this::countAbandoned, this::reportAbandoned);
    searchOwners(nowMs);
    setTimer(nowMs);
  }

  private int countAbandoned() {
    return running
        - (int)
            links.values().stream()
                .flatMap(link -> link.tasks.values().stream())
                .filter(task -> task.outcome == null)
                .count();
  }

  private void reportAbandoned(int count) {
    for (NodeLink link : links.values()) {
      send(
          link.address,
          new Request.ReportAbandoned(link.node, name, names, count, count >= concurrency),
          requestTimeoutMs,
          answer -> {});
    }
  }

  private boolean isDrained() {
    return running == 0
        && links.values().stream()
            .allMatch(link ->
                link.tasks.isEmpty()
                    && !link.taking
                    && (link.lostTakeId == null || link.failures > 2));
  }

  private void terminate() {
    terminated = true;
    links.values().forEach(link -> link.tasks.values().forEach(this::stop));
    actions.add(() -> {
      LOG.info("Worker {} has stopped", name);
      runtime.close();
      closed.complete(null);
    });
  }

  private void expireLeases(NodeLink link, long nowMs) {
    for (LeasedTask task : link.tasks.values()) {
      if (task.outcome == null
          && !task.stopped
          && (nowMs >= task.leaseEndMs || nowMs >= shutdownMs)) {
        String why =
            nowMs >= shutdownMs
                ? "its shutdown timeout has expired"
                : "it could not renew the lease on node " + link.node;
        LOG.warn("Worker {} interrupts {}: {}", name, task.description, why);
        stop(task);
      }
    }
    link.tasks.values().removeIf(task -> nowMs >= task.leaseEndMs + leaseMs);
  }

  private void stop(LeasedTask task) {
    if (!task.stopped && task.outcome == null) {
      task.stopped = true;
      actions.add(task.interrupt);
    }
  }

  /** Sets the timer to the earliest time at which something becomes due without another event. */
  private void setTimer(long nowMs) {
    long nextMs = earliest(nowMs + TaskProtocol.POLL_MS, membersDueMs, nowMs);
    if (shutdownMs != NEVER) {
      nextMs =
          earliest(earliest(nextMs, shutdownMs, nowMs), shutdownMs + INTERRUPT_GRACE_MS, nowMs);
    }
    for (NodeLink link : links.values()) {
      nextMs = earliest(earliest(nextMs, link.pausedUntilMs, nowMs), link.searchDueMs, nowMs);
      for (LeasedTask task : link.tasks.values()) {
        nextMs = earliest(earliest(nextMs, task.reportDueMs, nowMs), task.leaseEndMs, nowMs);
      }
    }
    if (nextMs < timerMs) {
      long atMs = nextMs;
      timerMs = atMs;
      actions.add(() ->
          runtime.schedule(
              atMs - nowMs, () -> update(() -> timerMs = timerMs == atMs ? NEVER : timerMs)));
    }
  }

  private static long earliest(long soFarMs, long candidateMs, long nowMs) {
    return candidateMs > nowMs ? Math.min(soFarMs, candidateMs) : soFarMs;
  }

  /** Sends a request. A network failure reaches {@code onAnswer} as a refusal. */
  private void send(String address, Request request, long timeoutMs, Consumer<Answer> onAnswer) {
    actions.add(() -> {
      CompletableFuture<Answer> future;
      try {
        future = runtime.send(address, request, timeoutMs);
      } catch (RuntimeException | OutOfMemoryError failed) {
        future = CompletableFuture.failedFuture(failed);
      }
      Futures.whenDone(
          future,
          answer -> update(() -> onAnswer.accept(answer)),
          failure ->
              update(() ->
                  onAnswer.accept(
                      new Answer.Refused(
                          Answer.Refusal.UNAVAILABLE, String.valueOf(failure.getMessage())))));
    });
  }

  private void refreshMembers() {
    membersDueMs = NEVER;
    send("", new Request.AskMembers(false), MAX_HEARTBEAT_MS, this::onMembers);
  }

  private void onMembers(Answer answer) {
    long nowMs = runtime.nowMs();
    if (!(answer instanceof Answer.Members members)) {
      if (links.isEmpty() && !membersProblemLogged) {
        membersProblemLogged = true;
        LOG.warn(
            "Worker {} cannot reach the cluster, and keeps trying: {}", name, describe(answer));
      }
      membersDueMs = nowMs + MAX_BACKOFF_MS / 4;
      return;
    }
    connected = true;
    membersDueMs = nowMs + MEMBERS_REFRESH_MS;
    Map<String, String> addresses = members.addresses();
    addresses.forEach((node, address) ->
        links.computeIfAbsent(node, key -> new NodeLink(node, nowMs)).address = address);
    links.values().forEach(link -> link.member = addresses.containsKey(link.node));
  }

  private void poll(NodeLink link, long nowMs) {
    link.polling = true;
    link.lastRequestMs = nowMs;
    send(
        link.address,
        new Request.AwaitTasks(link.node, name, names),
        TaskProtocol.POLL_MS,
        answer -> {
          link.polling = false;
          if (answer instanceof Answer.Accepted || answer instanceof Answer.StillRunning) {
            onSuccess(link);
            link.woken = answer instanceof Answer.Accepted;
            link.hasTasks |= link.woken;
          } else {
            onFailure(link, answer);
          }
        });
  }

  private void onSuccess(NodeLink link) {
    if (link.failures > 2) {
      LOG.info("Worker {} reaches node {} again", name, link.node);
    }
    link.failures = 0;
  }

  private void onFailure(NodeLink link, Answer answer) {
    if (++link.failures == 3) {
      LOG.warn(
          "Worker {} gets no tasks from node {}, and keeps trying: {}",
          name,
          link.node,
          describe(answer));
    }
    // Capacity is reserved again only after the node has responded to a poll.
    link.hasTasks = false;
    long backoffMs = FIRST_BACKOFF_MS << Math.min(link.failures - 1, 10);
    link.pausedUntilMs =
        runtime.nowMs() + Math.min(backoffMs, Math.min(MAX_BACKOFF_MS, heartbeatMs / 2));
  }

  private static String describe(Answer answer) {
    return answer instanceof Answer.Refused refused
        ? refused.message()
        : "it responded with " + answer.getClass().getSimpleName();
  }

  private int freeCapacity() {
    return concurrency - running - reservedCapacity;
  }

  private static boolean canSend(NodeLink link, long nowMs) {
    return nowMs >= link.pausedUntilMs && link.exchanges < MAX_EXCHANGES;
  }

  private static boolean hasReportDue(NodeLink link, long nowMs) {
    for (LeasedTask task : link.tasks.values()) {
      if (!task.reportInFlight && nowMs >= task.reportDueMs) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns the node to take tasks from. Nodes take turns, but a node for which a report is due is
   * preferred, because that saves a round trip.
   */
  private @Nullable NodeLink chooseTaskSource(long nowMs) {
    if (shutdownMs != NEVER || freeCapacity() <= 0) {
      return null;
    }
    NodeLink oldest = null;
    NodeLink reporting = null;
    for (NodeLink link : links.values()) {
      if (link.hasTasks && !link.taking && canSend(link, nowMs)) {
        oldest = oldest == null || link.lastTakeMs < oldest.lastTakeMs ? link : oldest;
        reporting = reporting == null && hasReportDue(link, nowMs) ? link : reporting;
      }
    }
    return oldest != null && reporting != null && nowMs - oldest.lastTakeMs < FAIRNESS_MS
        ? reporting
        : oldest;
  }

  private void exchange(NodeLink link, boolean take, long nowMs) {
    List<TaskReport> reports = collectReports(link, nowMs);
    String takeId =
        !take ? "" : link.lostTakeId != null ? link.lostTakeId : takePrefix + ++takeCounter;
    int max =
        take && link.hasTasks && shutdownMs == NEVER
            ? Math.clamp(freeCapacity(), 0, TaskProtocol.MAX_BATCH)
            : 0;
    reservedCapacity += max;
    link.exchanges++;
    link.woken = false;
    link.lastRequestMs = nowMs;
    if (take) {
      link.taking = true;
      link.lastTakeMs = nowMs;
    }
    Request.ExchangeTasks request =
        new Request.ExchangeTasks(
            link.node,
            name,
            names,
            reports,
            takeId,
            max,
            leaseMs,
            true,
            link.node.equals(runtime.localNode()));
    send(
        link.address,
        request,
        requestTimeoutMs,
        answer -> onExchanged(link, request, nowMs, answer));
  }

  /**
   * Collects the reports that are due, and the heartbeats that would soon need a request of their
   * own.
   */
  private List<TaskReport> collectReports(NodeLink link, long nowMs) {
    List<TaskReport> reports = new ArrayList<>();
    long bytes = 0;
    for (LeasedTask task : link.tasks.values()) {
      if (task.reportInFlight
          || task.reportDueMs > nowMs && nowMs - task.lastReportMs < heartbeatMs / 2) {
        continue;
      }
      TaskReport report =
          Objects.requireNonNullElseGet(
              task.outcome, () -> TaskReport.heartbeat(task.id, task.progress));
      long size = report.maxBytes();
      if (reports.isEmpty()
          || bytes + size <= TaskProtocol.MAX_BATCH_BYTES
              && reports.size() < TaskProtocol.MAX_BATCH) {
        bytes += size;
        reports.add(report);
        task.reportInFlight = true;
        task.sentProgress = task.progress == null ? task.sentProgress : task.progress;
        task.progress = null;
        task.lastReportMs = nowMs;
        task.reportDueMs = nowMs + heartbeatMs;
      }
    }
    return reports;
  }

  private void onExchanged(
      NodeLink link, Request.ExchangeTasks request, long sentMs, Answer answer) {
    reservedCapacity -= request.max();
    link.exchanges--;
    Answer.TaskBatch batch = answer instanceof Answer.TaskBatch received ? received : null;
    if (!request.takeId().isEmpty()) {
      link.taking = false;
      link.lostTakeId = batch == null ? request.takeId() : null;
    }
    for (TaskReport report : request.reports()) {
      LeasedTask task = link.tasks.get(report.execution());
      if (task != null) {
        onReported(link, task, report, sentMs, batch);
      }
    }
    if (batch == null) {
      onFailure(link, answer);
      return;
    }
    onSuccess(link);
    if (!request.takeId().isEmpty()) {
      link.hasTasks = batch.more();
    }
    batch.executions().forEach(execution -> accept(link, execution, sentMs));
  }

  private void onReported(
      NodeLink link,
      LeasedTask task,
      TaskReport report,
      long sentMs,
      Answer.@Nullable TaskBatch batch) {
    task.reportInFlight = false;
    Tasks.Receipt rejection = batch == null ? TaskProtocol.RETRY : batch.rejections().get(task.id);
    task.unconfirmed = TaskProtocol.RETRY.equals(rejection);
    if (task.unconfirmed) {
      task.progress = task.progress == null ? report.progress() : task.progress;
      task.reportDueMs = batch == null ? sentMs : sentMs + retryMs;
      return;
    }
    if (Tasks.STOP_REQUESTED.equals(rejection)) {
      stop(task);
      renew(task, sentMs);
      return;
    }
    if (rejection != null && rejection.verdict() != Tasks.Verdict.DUPLICATE) {
      LOG.info(
          "Node {} rejected a report of worker {} about {}: {}",
          link.node,
          name,
          task.description,
          rejection.message());
    }
    if (rejection != null || report.isFinal()) {
      stop(task);
      link.tasks.remove(task.id);
    } else {
      renew(task, sentMs);
    }
  }

  private void renew(LeasedTask task, long sentMs) {
    task.leaseEndMs = sentMs + leaseMs * LEASE_PERCENT / 100;
  }

  /**
   * Sends heartbeats for the unconfirmed tasks of each node to the other nodes. An owner that is
   * slow to commit a result gets them too, so that the worker keeps that result.
   */
  private void searchOwners(long nowMs) {
    if (!hasUnconfirmedTasks()) {
      return;
    }
    for (NodeLink link : links.values()) {
      if (!link.member || link.searches > 0 || nowMs < link.searchDueMs) {
        continue;
      }
      List<TaskReport> heartbeats = new ArrayList<>();
      for (NodeLink other : links.values()) {
        for (LeasedTask task : other.tasks.values()) {
          if (task.unconfirmed
              && (other != link || task.outcome != null && nowMs >= task.leaseEndMs)) {
            heartbeats.add(TaskReport.heartbeat(task.id, null));
          }
        }
      }
      for (int from = 0; from < heartbeats.size(); from += TaskProtocol.MAX_BATCH) {
        search(
            link,
            heartbeats.subList(from, Math.min(heartbeats.size(), from + TaskProtocol.MAX_BATCH)),
            nowMs);
      }
    }
  }

  private boolean hasUnconfirmedTasks() {
    for (NodeLink link : links.values()) {
      for (LeasedTask task : link.tasks.values()) {
        if (task.unconfirmed) {
          return true;
        }
      }
    }
    return false;
  }

  private void search(NodeLink link, List<TaskReport> heartbeats, long nowMs) {
    link.searches++;
    link.searchDueMs = nowMs + retryMs;
    send(
        link.address,
        new Request.ExchangeTasks(link.node, name, names, heartbeats, "", 0, leaseMs),
        requestTimeoutMs,
        answer -> {
          link.searches--;
          if (answer instanceof Answer.TaskBatch batch && link.member) {
            heartbeats.stream()
                .filter(report ->
                    !TaskProtocol.RETRY.equals(batch.rejections().get(report.execution())))
                .forEach(report -> moveTask(link, report, nowMs, batch));
          }
        });
  }

  /** Moves a task to the node that has given a verdict on its heartbeat. */
  private void moveTask(NodeLink owner, TaskReport heartbeat, long sentMs, Answer.TaskBatch batch) {
    for (NodeLink link : links.values()) {
      LeasedTask task = link.tasks.get(heartbeat.execution());
      if (task != null && task.unconfirmed && link != owner) {
        link.tasks.remove(task.id);
        owner.tasks.put(task.id, task);
        task.progress = task.progress == null ? task.sentProgress : task.progress;
        task.reportDueMs = sentMs;
        onReported(owner, task, heartbeat, sentMs, batch);
        return;
      }
      if (task != null && task.outcome != null && !batch.rejections().containsKey(task.id)) {
        renew(task, sentMs);
      }
    }
  }

  private void accept(NodeLink link, TaskExecution execution, long sentMs) {
    LeasedTask task = new LeasedTask(execution);
    if (terminated || link.tasks.putIfAbsent(task.id, task) != null) {
      return;
    }
    renew(task, sentMs);
    task.lastReportMs = sentMs;
    task.reportDueMs = sentMs + heartbeatMs;
    TaskRunner.Handler<?, ?> handler = handlers.get(execution.effect().effect());
    // A repeated take may return executions for which the capacity has since been used.
    if (handler == null || freeCapacity() <= 0) {
      task.outcome = TaskReport.release(task.id);
      task.reportDueMs = sentMs;
      return;
    }
    running++;
    TaskRunner runner =
        new TaskRunner(
            runtime,
            envelopes,
            handler,
            execution,
            progress -> update(() -> onProgress(task, progress)));
    Runnable body =
        () -> {
          Result result = Result.UNKNOWN;
          try {
            result = runner.run(() -> mayStart(task), () -> task.stopped);
          } finally {
            Result outcome = result;
            update(() -> onFinished(task, outcome, runner.counted(), runner.hasDeclined()));
          }
        };
    try {
      task.interrupt = runtime.spawn(body);
    } catch (OutOfMemoryError noThread) {
      // The delay keeps this worker from taking the task again in a tight loop.
      actions.add(() ->
          runtime.schedule(retryMs, () -> update(() -> onFinished(task, null, Map.of(), false))));
      LOG.warn(
          "Worker {} releases {}, because it cannot start a thread ({}). Lower its concurrency, or raise the limits of its process",
          name,
          task.description,
          noThread.getMessage());
    }
  }

  /**
   * Checks the lease on the task's own thread, because the process may have been paused since the
   * response.
   */
  private boolean mayStart(LeasedTask task) {
    lock.lock();
    try {
      return !task.stopped && runtime.nowMs() < task.leaseEndMs;
    } finally {
      lock.unlock();
    }
  }

  private void onProgress(LeasedTask task, byte[] progress) {
    if (task.outcome == null) {
      task.progress = progress.length == 0 && task.progress != null ? task.progress : progress;
      task.reportDueMs = Math.min(task.reportDueMs, task.lastReportMs + PROGRESS_COALESCE_MS);
    }
  }

  private void onFinished(
      LeasedTask task, @Nullable Result result, Map<String, Long> counts, boolean declined) {
    running--;
    if (task.progress == null && task.reportInFlight && !(result instanceof Result.Value)) {
      // The heartbeat may be lost, and the next attempt resumes from its progress.
      task.progress = task.sentProgress;
    }
    TaskReport report =
        result == null
            ? TaskReport.release(task.id)
            : new TaskReport(task.id, task.progress, result, counts, declined);
    // Progress and a result that are both large do not fit into one request.
    task.outcome =
        report.maxBytes() <= TaskProtocol.MAX_BATCH_BYTES
            ? report
            : new TaskReport(task.id, null, result, counts, declined);
    task.reportDueMs = runtime.nowMs();
  }
}
