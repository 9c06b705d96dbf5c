package io.raftoral.workflow.internal.node;

import io.raftoral.proto.Roster;
import io.raftoral.raft.driver.ImageView;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.driver.StateMachine.SnapshotView;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.HistoryPage;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunMatches;
import io.raftoral.workflow.RunPage;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.internal.engine.read.QueryTask;
import io.raftoral.workflow.internal.engine.read.RunEnd;
import io.raftoral.workflow.internal.engine.state.store.StateImage;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Request.Replicas.Decision;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A replica whose behaviour the test controls. */
final class FakeReplica implements Replica {
  volatile long relay;

  /** The result of every search. */
  static final RunMatches NO_MATCHES =
      new RunMatches(
          List.of(), "", 0, 0, new RunMatches.IndexState(true, 0, 0, null), List.of(), List.of());

  volatile RoleChange role = new RoleChange(1, 0, false);
  volatile Supplier<CompletableFuture<Answer>> onStart =
      () -> CompletableFuture.completedFuture(new Answer.Started(1));
  volatile Supplier<CompletableFuture<@Nullable Void>> onBarrier =
      () -> CompletableFuture.completedFuture(null);
  volatile Supplier<CompletableFuture<NodeStatus>> onStatus = CompletableFuture::new;
  static final SnapshotMetadata APPLIED =
      new SnapshotMetadata(1, 1, SnapshotMetadata.EMPTY.confState());

  volatile Supplier<SnapshotView> onOpenView = () -> new ImageView(APPLIED, new byte[0]);
  volatile Supplier<StateImage.Digest> onDigest = () -> new StateImage.Digest(1, "d");

  /** The update result that this replica returns. */
  volatile String updated = "old";

  /** Whether finding a command's owner requires a disk read. */
  volatile boolean looksUp;

  /** The names of the threads that have looked up an owner. */
  final Queue<String> lookups = new ConcurrentLinkedQueue<>();

  final Queue<Decision> decisions = new ConcurrentLinkedQueue<>();
  final AtomicInteger starts = new AtomicInteger();
  final Map<String, CompletableFuture<RunEnd>> ends = new ConcurrentHashMap<>();
  private final Map<String, RunDescription> runs = new ConcurrentHashMap<>();

  /** Adds an open run with this ID. */
  void knows(String id) {
    RunSummary summary =
        new RunSummary(id, 1, "t", 1, RunStatus.RUNNING, Instant.EPOCH, null, 0, null, 0);
    runs.put(
        id,
        new RunDescription(
            summary, "1", null, null, null, Map.of(), List.of(), null, null, List.of(), Map.of(), 0,
            List.of(), List.of(), "", null, List.of()));
  }

  /** Returns the future that waiters for this run receive. */
  CompletableFuture<RunEnd> end(String id) {
    return ends.computeIfAbsent(id, key -> new CompletableFuture<>());
  }

  static CompletableFuture<@Nullable Void> noBarrier() {
    return CompletableFuture.failedFuture(refused(RefusedException.Code.NO_LEADER));
  }

  static RefusedException refused(RefusedException.Code code) {
    return new RefusedException(code, "refused by the test");
  }

  @Override
  public RoleChange role() {
    return role;
  }

  @Override
  public long owner(String workflowId) {
    return role.leader();
  }

  @Override
  public boolean needsDiskToRoute(Request.Command command) {
    return looksUp;
  }

  @Override
  public long destination(Request.Command command) {
    lookups.add(Thread.currentThread().getName());
    return role.leader();
  }

  @Override
  public CompletableFuture<Answer> serve(Request.OfOwner request) {
    return CompletableFuture.completedFuture(
        new Answer.Refused(Answer.Refusal.NO_LEADER, "nobody owns anything"));
  }

  @Override
  public void checkFields(Request request) {}

  @Override
  public CompletableFuture<Answer> execute(Request.Command command, boolean caughtUp) {
    if (!(command instanceof Request.Start)) {
      return CompletableFuture.completedFuture(new Answer.Accepted());
    }
    starts.incrementAndGet();
    return onStart.get();
  }

  @Override
  public CompletableFuture<Answer> await(Request.Wait wait) {
    if (!(wait instanceof Request.AwaitEnd await)) {
      return CompletableFuture.completedFuture(
          new Answer.Answered(updated.getBytes(StandardCharsets.UTF_8)));
    }
    CompletableFuture<RunEnd> end = end(await.workflowId());
    CompletableFuture<Answer> answer = end.thenApply(RunEnd::answer);
    Futures.whenEnded(answer, () -> end.cancel(false));
    return answer;
  }

  @Override
  public Answer read(Request.Read request) {
    return switch (request) {
      case Request.Describe describe -> {
        RunDescription run = runs.get(describe.workflowId());
        yield run == null ? Answer.unknown(describe.workflowId()) : new Answer.Described(run);
      }
      case Request.History history ->
          runs.containsKey(history.workflowId())
              ? new Answer.History(
                  new HistoryPage(
                      List.of(
                          new HistoryEntry(
                              "", 1, Instant.EPOCH, "now", "", history.pageToken(), 1, "", "")),
                      "next"),
                  Map.of(),
                  Map.of())
              : Answer.unknown(history.workflowId());
      case Request.ListRuns _ ->
          new Answer.Listed(
              new RunPage(runs.values().stream().map(RunDescription::summary).toList(), ""));
      case Request.Query query -> Answer.unknown(query.workflowId());
      case Request.AskQueues _ -> new Answer.Queues(List.of());
      case Request.AskSchedules _ -> new Answer.Schedules(List.of());
      case Request.Search _ -> new Answer.Matches(NO_MATCHES);
      case Request.AskStatistics _,
          Request.AskRecovery _,
          Request.AskInbox _,
          Request.AskFailingSteps _,
          Request.AskTypes _ ->
          throw new UnsupportedOperationException("no index");
    };
  }

  @Override
  public SnapshotView openSnapshotView() {
    return onOpenView.get();
  }

  @Override
  public CompletableFuture<@Nullable Void> readBarrier() {
    return onBarrier.get();
  }

  @Override
  public CompletableFuture<@Nullable Void> localBarrier() {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public boolean exists(String id, long run) {
    return runs.containsKey(id);
  }

  @Override
  public RunReplica replica(Request.Replicas asked) {
    decisions.add(asked.decision());
    return new RunReplica(
        "n1",
        runs.containsKey(asked.workflowId()) ? RunReplica.State.SHADOW : RunReplica.State.UNKNOWN,
        null,
        List.of(),
        0);
  }

  @Override
  public StateImage.Digest digest() {
    return onDigest.get();
  }

  @Override
  public CompletableFuture<NodeStatus> status(StateImage.Digest digest) {
    return onStatus.get();
  }

  @Override
  public Answer.Members members() {
    return new Answer.Members(Roster.NONE, Map.of("n1", 1L), "");
  }

  @Override
  public QueryTask beginQuery(Request.Query query) {
    throw Answer.Refusal.UNKNOWN_WORKFLOW.toException(
        "no workflow has the id " + query.workflowId());
  }

  @Override
  public long relay() {
    return relay;
  }
}
