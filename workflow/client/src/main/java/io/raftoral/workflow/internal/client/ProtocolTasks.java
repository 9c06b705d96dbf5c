package io.raftoral.workflow.internal.client;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.EffectCounts;
import io.raftoral.workflow.EffectProgress;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RefusedException.RefusalDetail;
import io.raftoral.workflow.TaskStatus;
import io.raftoral.workflow.Tasks;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.LargeValues;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.payload.ValueRelay;
import io.raftoral.workflow.internal.spi.Names;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.GatewayFailures;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.SealedResults;
import io.raftoral.workflow.internal.wire.TaskExecution;
import io.raftoral.workflow.internal.wire.TaskProtocol;
import io.raftoral.workflow.internal.wire.TaskReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link Tasks} on the worker protocol. A <em>take</em> long-polls all nodes and leases
 * tasks from one that has some. A <em>report</em> sends the heartbeat or outcome of a leased task.
 * Leases and reports both use the {@link Request.ExchangeTasks} request, called an
 * <em>exchange</em>.
 */
final class ProtocolTasks implements Tasks {
  /**
   * The timeout of one request to one node. It exceeds the time for which a node holds a response.
   */
  private static final long REQUEST_MS = 2_500;

  private static final long MEMBERS_REFRESH_MS = 10_000;

  /** The delay before a node is polled again after an error. */
  private static final long PAUSE_MS = 500;

  /** The minimum wait of a take, which lets the nodes say whether they have tasks. */
  private static final long MIN_WAIT_MS = 100;

  /**
   * How long a report waits for the node that issued the execution before it also goes to the
   * others.
   */
  private static final long HEDGE_MS = 250;

  /** The heartbeat interval during an upload: a quarter of the shortest lease. */
  private static final long UPLOAD_HEARTBEAT_MS = 250;

  private static final Receipt ACCEPTED = new Receipt(Verdict.ACCEPTED, "");

  private final Requester requester;
  private final Envelopes envelopes;
  private final Duration timeout;

  /**
   * The long polls in flight. A later take reuses them, because a node would wake an abandoned poll
   * instead of one that a worker waits for.
   */
  private final Map<Request.AwaitTasks, CompletableFuture<Boolean>> polls =
      new ConcurrentHashMap<>();

  /** How many takes are in progress, for each worker that has any. */
  private final Map<String, Integer> activeTakes = new ConcurrentHashMap<>();

  /** The workflow IDs of the latest executions. They tag uploaded results for erasure. */
  private final Map<String, String> workflowIds =
      Collections.synchronizedMap(
          new LinkedHashMap<>() {
            @Override
            protected boolean removeEldestEntry(Map.Entry<String, String> eldest) {
              return size() > TaskProtocol.MAX_CONCURRENCY;
            }
          });

  private volatile @Nullable KnownNodes cachedNodes;

  private record KnownNodes(SortedMap<String, String> addresses, Deadline refreshAt) {}

  ProtocolTasks(Requester requester, Envelopes envelopes, Duration timeout) {
    this.requester = requester;
    this.envelopes = envelopes;
    this.timeout = timeout;
  }

  private SortedMap<String, String> nodes(boolean refresh) {
    KnownNodes current = cachedNodes;
    if (current == null || refresh || current.refreshAt().isOver()) {
      Answer answer = requester.ask(new Request.AskMembers(false), Deadline.after(timeout));
      current =
          new KnownNodes(
              ProtocolClient.expected(Answer.Members.class, answer).addresses(),
              Deadline.afterMs(MEMBERS_REFRESH_MS));
      cachedNodes = current;
    }
    return current.addresses();
  }

  @Override
  public TaskStatus status() {
    Map<String, CompletableFuture<Answer>> answers = new TreeMap<>();
    nodes(true).forEach((node, address) -> answers.put(node, askTasks(node, address)));
    Deadline deadline = Deadline.afterMs(2 * REQUEST_MS + PAUSE_MS);
    Map<String, TaskStatus.Demand> tasks = new TreeMap<>();
    Map<String, TaskStatus.ConnectedWorker> workers = new TreeMap<>();
    List<String> unresponsive = new ArrayList<>();
    Map<String, Integer> abandoned = new TreeMap<>();
    answers.forEach((node, answer) -> {
      Answer response = await(answer, deadline.leftMs());
      if (response instanceof Answer.Refused refused && refused.detail() == RefusalDetail.DENIED) {
        throw refused.toException();
      }
      if (response instanceof Answer.OpenTasks open) {
        open.abandoned().forEach((worker, count) -> abandoned.merge(worker, count, Math::max));
        open.status().tasks().forEach(task -> tasks.merge(task.name(), task, ProtocolTasks::merge));
        open.status()
            .workers()
            .forEach(worker -> workers.merge(worker.name(), worker, ProtocolTasks::merge));
      } else {
        unresponsive.add(node);
      }
    });
    workers.replaceAll((name, worker) ->
        new TaskStatus.ConnectedWorker(
            name,
            worker.tasks(),
            worker.running() + abandoned.getOrDefault(name, 0),
            worker.lastSeen()));
    return new TaskStatus(List.copyOf(tasks.values()), List.copyOf(workers.values()), unresponsive);
  }

  @Override
  public void reportAbandoned(String worker, List<String> names, int handlers, boolean hung) {
    Names.check("worker", worker);
    List<String> taskNames = TaskProtocol.checkNames(names);
    int count = Math.clamp(handlers, 0, TaskProtocol.MAX_CONCURRENCY);
    nodes(false)
        .forEach((node, address) -> {
          var ignored =
              requester.askNode(
                  address,
                  new Request.ReportAbandoned(node, worker, taskNames, count, hung),
                  REQUEST_MS);
        });
  }

  /**
   * Asks twice, because a client that cannot reach the advertised address takes another route only
   * after a failure.
   */
  private CompletableFuture<Answer> askTasks(String node, String address) {
    Request request = new Request.AskTasks(node);
    return requester
        .askNode(address, request, REQUEST_MS)
        .exceptionallyCompose(failure -> requester.askNode(address, request, REQUEST_MS));
  }

  private static TaskStatus.Demand merge(TaskStatus.Demand one, TaskStatus.Demand other) {
    TaskStatus.Demand oldest =
        other.waiting() == 0 || one.oldestAge().compareTo(other.oldestAge()) > 0 ? one : other;
    return new TaskStatus.Demand(
        one.name(),
        one.waiting() + other.waiting(),
        one.running() + other.running(),
        // Every worker connects to every node.
        Math.max(one.workers(), other.workers()),
        oldest.oldestAge(),
        oldest.oldestWorkflowId());
  }

  private static TaskStatus.ConnectedWorker merge(
      TaskStatus.ConnectedWorker one, TaskStatus.ConnectedWorker other) {
    return new TaskStatus.ConnectedWorker(
        one.name(),
        Stream.concat(one.tasks().stream(), other.tasks().stream()).distinct().sorted().toList(),
        one.running() + other.running(),
        Collections.min(List.of(one.lastSeen(), other.lastSeen())));
  }

  @Override
  public List<Execution> take(
      String worker,
      List<String> names,
      int max,
      Duration lease,
      Duration wait,
      BooleanSupplier wanted) {
    Names.check("worker", worker);
    List<String> taskNames = TaskProtocol.checkNames(names);
    TaskProtocol.checkLease(lease);
    if (max < 1) {
      throw new ConfigurationException(
          "the number of tasks to take must be at least 1, but is " + max);
    }
    Deadline deadline =
        Deadline.after(Collections.max(List.of(wait, Duration.ofMillis(MIN_WAIT_MS))));
    activeTakes.merge(worker, 1, Integer::sum);
    try {
      return pollAndTake(worker, taskNames, max, lease, deadline, wanted);
    } finally {
      activeTakes.computeIfPresent(worker, (key, count) -> count == 1 ? null : count - 1);
    }
  }

  private List<Execution> pollAndTake(
      String worker,
      List<String> taskNames,
      int max,
      Duration lease,
      Deadline deadline,
      BooleanSupplier isCallerWaiting) {
    Map<String, CompletableFuture<Boolean>> pollsByNode = new TreeMap<>();
    do {
      SortedMap<String, String> nodes = nodes(false);
      pollsByNode.keySet().retainAll(nodes.keySet());
      nodes.forEach((node, address) ->
          pollsByNode.computeIfAbsent(
              node, key -> poll(address, new Request.AwaitTasks(node, worker, taskNames))));
      var ignored =
          await(
              CompletableFuture.anyOf(pollsByNode.values().toArray(CompletableFuture<?>[]::new)),
              deadline.leftMs());
      // The nodes that responded first would otherwise always be served first.
      List<String> order = new ArrayList<>(nodes.keySet());
      Collections.shuffle(order);
      for (String node : order) {
        CompletableFuture<Boolean> poll = pollsByNode.get(node);
        if (poll == null || !poll.isDone()) {
          continue;
        }
        pollsByNode.remove(node);
        if (!isCallerWaiting.getAsBoolean()) {
          return List.of();
        }
        if (poll.isCompletedExceptionally()) {
          throw new RefusedException(
              RefusedException.Code.BAD_REQUEST, String.valueOf(poll.exceptionNow().getMessage()));
        }
        if (poll.join()) {
          Request.ExchangeTasks take =
              new Request.ExchangeTasks(
                  node,
                  worker,
                  taskNames,
                  List.of(),
                  ProtocolClient.requestId(),
                  Math.min(max, TaskProtocol.MAX_BATCH),
                  lease.toMillis());
          if (exchange(take) instanceof Answer.TaskBatch batch && !batch.executions().isEmpty()) {
            return open(batch.executions(), lease);
          }
        }
      }
    } while (!deadline.isOver());
    return List.of();
  }

  /**
   * Returns a future that says whether a node has tasks. After an error it completes late, which
   * paces retries.
   */
  private CompletableFuture<Boolean> poll(String address, Request.AwaitTasks request) {
    CompletableFuture<Boolean> poll = new CompletableFuture<>();
    CompletableFuture<Boolean> existing = polls.putIfAbsent(request, poll);
    if (existing != null) {
      return existing;
    }
    Futures.whenEnded(poll, () -> polls.remove(request, poll));
    Futures.whenDone(
        requester.askNode(address, request, TaskProtocol.POLL_MS),
        answer -> {
          if (answer instanceof Answer.Refused refused
              && refused.detail() == RefusalDetail.DENIED) {
            poll.completeExceptionally(refused.toException());
          } else if (answer instanceof Answer.Refused) {
            poll.completeOnTimeout(false, PAUSE_MS, TimeUnit.MILLISECONDS);
          } else {
            // Read first, because the take that waits for this poll may end at any time after it.
            boolean abandoned = !activeTakes.containsKey(request.worker());
            poll.complete(answer instanceof Answer.Accepted);
            if (abandoned && answer instanceof Answer.Accepted) {
              decline(address, request);
            }
          }
        },
        failure -> poll.completeOnTimeout(false, PAUSE_MS, TimeUnit.MILLISECONDS));
    return poll;
  }

  /**
   * Sends an exchange that takes nothing, which makes the node wake another worker. If it is lost,
   * the node does so after a delay.
   */
  private void decline(String address, Request.AwaitTasks poll) {
    Request request =
        new Request.ExchangeTasks(
            poll.node(),
            poll.worker(),
            poll.names(),
            List.of(),
            "",
            0,
            Worker.DEFAULT_LEASE.toMillis());
    var ignored = requester.askNode(address, request, REQUEST_MS);
  }

  /**
   * Decrypts executions. If that fails, all of them are released, so that a client without the key
   * loses no task.
   */
  private List<Execution> open(List<TaskExecution> executions, Duration lease) {
    executions.forEach(each -> workflowIds.put(each.id(), each.effect().workflowId()));
    try {
      return executions.stream()
          .map(each ->
              new Execution(
                  each.id(),
                  Payloads.text(envelopes.open("the input of a task", each.input())),
                  each.progress().length == 0
                      ? null
                      : Payloads.text(envelopes.open("the progress of a task", each.progress())),
                  each.effect(EffectProgress.NONE, EffectCounts.NONE),
                  lease))
          .toList();
    } catch (PayloadException unreadable) {
      executions.forEach(each -> release(each.id()));
      throw unreadable;
    }
  }

  @Override
  public Receipt heartbeat(String execution, @Nullable String progressJson) {
    byte[] progress =
        progressJson == null ? null : envelopes.seal(ProtocolClient.bytes(progressJson));
    boolean fits = progress == null || progress.length <= TaskProtocol.MAX_BATCH_BYTES;
    return report(TaskReport.heartbeat(execution, fits ? progress : new byte[0]));
  }

  @Override
  public Receipt complete(String execution, String resultJson) {
    byte[] json = ProtocolClient.bytes(resultJson);
    byte[] sealed = json.length <= TaskProtocol.MAX_BATCH_BYTES ? envelopes.seal(json) : json;
    // The owner stores a large result itself, and keeps it through an outage of the store.
    if (sealed.length <= TaskProtocol.MAX_BATCH_BYTES) {
      return report(TaskReport.of(execution, new Result.Value(sealed)));
    }
    try {
      ValueRelay.UploadPolicy policy =
          envelopes.uploadPolicy(workflowIds.getOrDefault(execution, ""));
      if (json.length <= Math.max(policy.maxValueBytes(), envelopes.maxValueBytes(0))) {
        return uploadAndReport(execution, policy, json);
      }
    } catch (PayloadException failed) {
      throw LargeValues.isOutage(failed)
          ? new RefusedException(
              RefusedException.Code.UNAVAILABLE, failed.getMessage() + "; send the result again")
          : failed;
    }
    String message =
        "the result has " + json.length + " bytes as JSON, more than any payload may have";
    Result.Failure failure =
        TaskProtocol.unrecordable(
            new Result.Failure(LimitExceededException.class.getName(), message, List.of()));
    Receipt receipt = report(TaskReport.of(execution, failure));
    return receipt.verdict() == Verdict.ACCEPTED
        ? new Receipt(Verdict.TOO_LARGE, failure.message())
        : receipt;
  }

  /** Suspends the attempt's timeouts, and renews its lease for as long as the upload takes. */
  private Receipt uploadAndReport(String execution, ValueRelay.UploadPolicy policy, byte[] json) {
    TaskReport uploading = TaskReport.heartbeat(execution, TaskProtocol.uploadingResult());
    Receipt receipt = report(uploading);
    if (receipt.verdict() == Verdict.GONE && !receipt.equals(STOP_REQUESTED)) {
      return receipt;
    }
    CompletableFuture<Boolean> ended = new CompletableFuture<>();
    if (!requester.needsCallerThread()) {
      Thread.ofVirtual().name("raftoral-upload-heartbeat").start(() -> repeat(uploading, ended));
    }
    try {
      return report(TaskReport.of(execution, new Result.Value(envelopes.upload(policy, json))));
    } finally {
      ended.complete(true);
    }
  }

  private void repeat(TaskReport heartbeat, CompletableFuture<Boolean> until) {
    while (await(until, UPLOAD_HEARTBEAT_MS) == null && !requester.isClosed()) {
      try {
        var ignored = report(heartbeat);
      } catch (RaftoralException unconfirmed) {
        // The next heartbeat may reach a new owner.
      }
    }
  }

  @Override
  public Receipt fail(String execution, TaskFailure failure, List<String> stack) {
    return report(failureReport(execution, failure, stack));
  }

  @Override
  public Receipt decline(String execution, TaskFailure failure) {
    return report(
        TaskReport.decline(
            execution,
            Objects.requireNonNull(failureReport(execution, failure, List.of()).result())));
  }

  private TaskReport failureReport(String execution, TaskFailure failure, List<String> stack) {
    Result.Failure recorded = GatewayFailures.encode(failure, stack, envelopes.areSecret());
    TaskReport report = TaskReport.of(execution, SealedResults.seal(envelopes, recorded));
    if (report.maxBytes() > TaskProtocol.MAX_FAILURE_BYTES) {
      throw new RefusedException(
          RefusedException.Code.BAD_REQUEST,
          "the failure has more than "
              + TaskProtocol.MAX_FAILURE_BYTES
              + " bytes: report it again with fewer fields");
    }
    return report;
  }

  @Override
  public Receipt release(String execution) {
    return report(TaskReport.release(execution));
  }

  private Receipt report(TaskReport report) {
    String node = TaskExecution.nodeOf(report.execution());
    if (node == null) {
      throw new RefusedException(
          RefusedException.Code.BAD_REQUEST,
          "\""
              + Texts.cut(report.execution(), 80)
              + "\" is not an execution ID: use the ID that came with the task");
    }
    SortedMap<String, String> nodes = nodes(!nodes(false).containsKey(node));
    List<CompletableFuture<Receipt>> receipts = new ArrayList<>();
    if (nodes.containsKey(node)) {
      receipts.add(send(report, node, nodes.get(node)));
      Receipt receipt = await(receipts.getFirst(), HEDGE_MS);
      if (receipt != null && !receipt.equals(TaskProtocol.RETRY)) {
        return receipt;
      }
    }
    nodes.forEach((other, address) -> {
      if (!other.equals(node)) {
        receipts.add(send(report, other, address));
      }
    });
    return awaitVerdict(receipts);
  }

  /** Sends a report to one node, and repeats it once after a network error. */
  private CompletableFuture<Receipt> send(TaskReport report, String node, String address) {
    Request request =
        new Request.ExchangeTasks(
            node, "", List.of(), List.of(report), "", 0, Worker.DEFAULT_LEASE.toMillis());
    return requester
        .askNode(address, request, REQUEST_MS)
        .exceptionallyCompose(failure -> requester.askNode(address, request, REQUEST_MS))
        .handle((answer, failure) ->
            answer instanceof Answer.TaskBatch batch
                ? batch.rejections().getOrDefault(report.execution(), ACCEPTED)
                : TaskProtocol.RETRY);
  }

  /**
   * Returns the owner's verdict. {@code GONE} counts only after the other responses, because a node
   * may apply the outcome of a result before the owner acknowledges that result.
   */
  private static Receipt awaitVerdict(List<CompletableFuture<Receipt>> receipts) {
    Deadline deadline = Deadline.afterMs(REQUEST_MS + PAUSE_MS);
    Receipt gone = null;
    while (!receipts.isEmpty() && !deadline.isOver()) {
      var ignored =
          await(
              CompletableFuture.anyOf(receipts.toArray(CompletableFuture<?>[]::new)),
              deadline.leftMs());
      for (int i = receipts.size() - 1; i >= 0; i--) {
        Receipt receipt = receipts.get(i).isDone() ? receipts.remove(i).join() : TaskProtocol.RETRY;
        if (receipt.verdict() != Verdict.GONE || receipt.equals(STOP_REQUESTED)) {
          return receipt;
        }
        if (gone == null && !receipt.equals(TaskProtocol.RETRY)) {
          gone = receipt;
          deadline = Deadline.afterMs(PAUSE_MS);
        }
      }
    }
    if (gone == null) {
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE,
          "no node has confirmed the report: the execution's owner is unreachable or changing, or the result is not committed yet; send it again");
    }
    return gone;
  }

  /**
   * Sends an exchange, and repeats it once if there is no response. Returns null if there is still
   * none.
   */
  private @Nullable Answer exchange(Request.ExchangeTasks request) {
    String address = nodes(false).getOrDefault(request.node(), "");
    Answer answer = await(requester.askNode(address, request, REQUEST_MS), REQUEST_MS + PAUSE_MS);
    return answer != null
        ? answer
        : await(requester.askNode(address, request, REQUEST_MS), REQUEST_MS + PAUSE_MS);
  }

  /** Returns a future's value, or null if it fails or does not complete in time. */
  private static <T> @Nullable T await(CompletableFuture<T> future, long timeoutMs) {
    try {
      return future.get(timeoutMs, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException noResponse) {
      return null;
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE,
          "the thread was interrupted while it waited for a node");
    }
  }
}
