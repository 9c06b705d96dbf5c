package io.raftoral.simulation.junit;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.simulation.faults.FaultList;
import io.raftoral.simulation.faults.FaultReport;
import io.raftoral.simulation.faults.FaultSites;
import io.raftoral.simulation.faults.FaultSummary;
import io.raftoral.simulation.faults.FaultTimeline;
import io.raftoral.workflow.Entry;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.annotated.Calls;
import io.raftoral.workflow.internal.annotated.ForwardingHandle;
import io.raftoral.workflow.internal.annotated.RunCalls;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.client.ProtocolClient;
import io.raftoral.workflow.internal.client.SealingRequester;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.read.RunEnd;
import io.raftoral.workflow.internal.node.AnnotatedSchedule;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.spi.AnnotatedClasses;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.SealedResults;
import java.io.Serializable;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * A simulated Raftoral cluster for workflow tests, which runs on one thread in virtual time. It
 * runs the production code on a simulated network, disk and clock. With JUnit, use the {@link
 * SimulatedCluster} extension. This class does not depend on JUnit, and is opened and closed
 * explicitly:
 *
 * <pre>{@code
 * try (VirtualCluster cluster = VirtualCluster.of(3).register(ReminderWorkflow.TYPE).open()) {
 *   SimulatedRun<String> run = cluster.start(ReminderWorkflow.TYPE, "r1", "call mum");
 *   cluster.advance(Duration.ofDays(29));
 *   cluster.restartAll();
 *   assertThat(run.result()).isEqualTo("reminded");
 * }
 * }</pre>
 *
 * <p>Nodes are named {@code n1}, {@code n2} and so on. Virtual time advances only in {@link
 * #advance}, and while a method of this class or of {@link SimulatedRun} waits. Idle time is
 * skipped, so a 30-day sleep takes milliseconds. Side effects take no virtual time, unless they
 * make a {@link SimulatedCall}. Tests are deterministic.
 *
 * <p>Workflow code and side effects run on the test's thread, or on threads that it schedules. They
 * must not block on anything outside the simulation, such as {@code Thread.sleep} or a socket,
 * unless {@link SimulatedCluster.Builder#effectsMayBlock} is set.
 *
 * <p>A test fails if the cluster violates one of Raftoral's guarantees, or if a workflow behaves
 * differently on two nodes. This is detected at the latest when the cluster is closed, because the
 * shadows then catch up with the executing node.
 */
public class VirtualCluster implements AutoCloseable {

  private static final Set<String> ASSUMPTION_EXCEPTIONS =
      Set.of(
          "org.opentest4j.TestAbortedException",
          "org.junit.internal.AssumptionViolatedException",
          "org.testng.SkipException");

  private final SimulatedCluster.Builder settings;
  private final Payloads payloads = Payloads.ofRequests();
  private @Nullable Session currentSession;
  private final Deque<AutoCloseable> attached = new ArrayDeque<>();

  /** Outlives the sessions that {@link EveryStep} opens, but not the test. */
  private final List<String> allowedHandlerFailures = new ArrayList<>();

  private final List<String> allowedBugs = new ArrayList<>();

  /**
   * Caches the type of each deployed class, so that the {@code deployTo} calls of one rollout
   * deploy the same build.
   */
  private final List<DeployedClass> deployedClasses = new ArrayList<>();

  private record DeployedClass(
      Class<?> workflow, List<Object> dependencies, WorkflowType<?, ?> type) {}

  VirtualCluster(SimulatedCluster.Builder settings) {
    this.settings = settings;
  }

  private Envelopes envelopes() {
    return Envelopes.of(settings.valueCodec).withStore(settings.payloadStore);
  }

  /** Returns a builder for a cluster with the given number of nodes, from 1 to 9. */
  public static SimulatedCluster.Builder of(int nodes) {

    if (nodes < 1 || nodes > 9) {
      throw new IllegalArgumentException("a simulated cluster has 1 to 9 nodes, not " + nodes);
    }
    return new SimulatedCluster.Builder(nodes);
  }

  /** Starts a fresh cluster, replacing any previous one, and returns once it has a leader. */
  public VirtualCluster open() {
    if (settings.faults != null) {
      throw new IllegalStateException(
          "a cluster with a fault plan must see the test's failure to explain it: call"
              + " run(cluster -> …) on the builder, instead of open() or build()");
    }
    allowedHandlerFailures.clear();
    allowedBugs.clear();
    open(Session.SNAPSHOT_ENTRIES);
    return this;
  }

  /** Starts a fresh cluster whose nodes compact their logs after this many entries. */
  void open(int snapshotEntries) {
    open(snapshotEntries, null);
  }

  private void open(int snapshotEntries, Session.@Nullable Planned planned) {
    detach();
    settings.reset.run();
    deployedClasses.clear();
    currentSession = new Session(settings, snapshotEntries, envelopes(), planned);
    if (settings.failOnInPlaceMutation) {
      currentSession.userErrors().forbidMutations();
    }
    allowedHandlerFailures.forEach(currentSession.userErrors()::allowHandlerFailures);
    allowedBugs.forEach(currentSession.userErrors()::allowBugs);
    settings.workers.forEach(currentSession.workers()::supervise);
    settings.queues.forEach((name, limits) -> reliableClient().queues().declare(name, limits));
    declareSchedules(settings.types);
    try {
      settings.attachments.forEach(part -> attached.push(part.apply(this)));
    } catch (RuntimeException | Error failed) {
      detach();
      throw failed;
    }
    session().startFaults();
  }

  private void detach() {
    if (!attached.isEmpty()) {
      try (AutoCloseable _ = this::detach) {
        attached.pop().close();
      } catch (Exception failed) {
        throw VirtualCluster.<RuntimeException>rethrow(failed);
      }
    }
  }

  void run(SimulatedCluster.Workload test) {
    if (settings.faults == null) {
      try (VirtualCluster cluster = open()) {
        test.run(cluster);
      } catch (Exception failure) {
        throw VirtualCluster.<RuntimeException>rethrow(failure);
      }
      return;
    }
    FaultList plan = settings.faults.contents;
    FaultTimeline timeline = new FaultTimeline(settings.nodes);
    FaultSites sites = new FaultSites(plan);
    Runnable unmute = QueuedLog.mute();
    try {
      open(
          plan.compactsLogs() ? 1 : Session.SNAPSHOT_ENTRIES,
          new Session.Planned(plan, sites, timeline));
      FaultSummary.Steps steps = Objects.requireNonNull(session().faults()).steps();
      test.run(this);
      close();
      FaultSummary.record(steps, sites.replay());
    } catch (Exception | AssertionError failure) {
      if (isFailedAssumption(failure.getClass())) {
        throw VirtualCluster.<RuntimeException>rethrow(failure);
      }
      throw FaultReport.explain(failure, sites.replay(), timeline);
    } finally {
      unmute.run();
      detach();
      currentSession = null;
    }
    String missedFault = sites.missedFault();
    if (missedFault != null) {
      throw FaultReport.explain(new AssertionError(missedFault), plan, timeline);
    }
  }

  @SuppressWarnings("unchecked") // the compiler's check of exceptions is bypassed on purpose
  static <E extends Throwable> RuntimeException rethrow(Throwable failure) throws E {
    throw (E) failure;
  }

  /** Whether an exception skips a test in JUnit, jqwik or TestNG. */
  private static boolean isFailedAssumption(@Nullable Class<?> type) {
    return type != null
        && (ASSUMPTION_EXCEPTIONS.contains(type.getName())
            || isFailedAssumption(type.getSuperclass()));
  }

  /**
   * Lets the signal handlers of a workflow fail for the rest of this test. Otherwise, an exception
   * that leaves a signal handler fails the test, because neither the sender nor the run's result
   * shows it.
   */
  public void allowHandlerFailures(String workflowId) {
    session().userErrors().allowHandlerFailures(workflowId);
    allowedHandlerFailures.add(workflowId);
  }

  /**
   * Lets bugs block a workflow for the rest of this test, as they do in production. Otherwise, an
   * exception such as a {@link NullPointerException} in workflow code fails the test at once.
   */
  public void allowBugs(String workflowId) {
    session().userErrors().allowBugs(workflowId);
    allowedBugs.add(workflowId);
  }

  /**
   * Shuts the cluster down after the shadows of all runs have caught up.
   *
   * @throws AssertionError if a workflow diverged on a shadow, if one of Raftoral's guarantees was
   *     violated, or if a crash was scheduled for a side effect that no workflow reached
   */
  @Override
  public void close() {
    detach();
    Session closingSession = currentSession;
    currentSession = null;
    if (closingSession != null) {
      closingSession.end();
      if (!closingSession.effectCrashes().pendingCrashes().isEmpty()) {
        throw new AssertionError(
            "the leader was set to crash at a side effect that no workflow reached: "
                + closingSession.effectCrashes().pendingCrashes());
      }
    }
  }

  Session session() {
    return Objects.requireNonNull(
        currentSession,
        "the cluster is not open: register it with @RegisterExtension on a field that is not static, or call open()");
  }

  /** Returns the current virtual time; see {@link SimulatedCluster.Builder#startingAt}. */
  public Instant now() {
    return Instant.ofEpochMilli(session().nowMs());
  }

  /**
   * Advances virtual time by the given duration, running the timers, elections and workflows that
   * become due. A negative duration only logs a warning.
   */
  public void advance(Duration duration) {
    session().advance(duration);
  }

  /**
   * Advances virtual time until a step, call or commit that the {@link FaultPlan} chooses, so that
   * the test's next signal, update, cancellation or deployment races with it. Without a plan, or if
   * the plan's moment does not come, it advances by the whole limit.
   */
  public void advanceUpTo(Duration limit) {
    session().advanceUpTo(limit);
  }

  /**
   * Runs several clients of the cluster concurrently, and returns when all have ended. The seed or
   * the {@link FaultPlan} decides how their requests interleave, which finds a client that acts on
   * a query's stale result. The first exception of a client propagates.
   */
  public void concurrently(Runnable... clients) {
    session().runConcurrently(List.of(clients));
  }

  /**
   * Lets the {@link FaultPlan} begin no more faults, and advances virtual time until the others,
   * including outages, have ended. A step's next retry may still be a backoff away. Without a plan,
   * it does nothing.
   */
  public void endFaults() {
    session().endFaults();
  }

  /**
   * Returns a client for the simulated cluster, with the same API as in production. Each call
   * advances virtual time until its response arrives, and timeouts are in virtual time. Use it only
   * on the test's thread, in side effects or in {@link #concurrently}.
   *
   * <p>Under a {@link FaultPlan}, a call may throw a retryable {@link RefusedException}, or a
   * {@link io.raftoral.workflow.RequestOutcomeUnknownException} whether or not it has taken effect.
   * {@link #reliableClient} does not.
   */
  public RaftoralClient client() {
    return client(true);
  }

  /**
   * Returns a {@linkplain #client() client} whose calls a {@link FaultPlan} does not fail. Use it
   * to prepare and check a test.
   */
  public RaftoralClient reliableClient() {
    return client(false);
  }

  private ProtocolClient client(boolean mayFail) {
    return new ProtocolClient(
            new SimulatedRequester(this, mayFail),
            SimulatedRequester.DEFAULT_TIMEOUT,
            settings.clientInterceptors,
            settings.valueCodec)
        .withPayloadStore(settings.payloadStore);
  }

  /**
   * Starts a run, or finds the existing run with this workflow ID, and returns once the start is
   * committed.
   *
   * @throws RefusedException if the cluster rejects the start permanently, as it would in
   *     production
   */
  public <I, O extends @Nullable Object> SimulatedRun<O> start(
      WorkflowType<I, O> type, String id, I input) {
    byte[] json = payloads.rejectingLoss().encode("the input of " + id, type.inputType(), input);
    Answer started =
        new SimulatedRequester(this)
            .ask(
                new Request.Start(type.name(), type.version(), id, json),
                Deadline.after(SimulatedRequester.DEFAULT_TIMEOUT));
    return new Run<>(type, id, ((Answer.Started) started).run());
  }

  /**
   * Starts a run of a workflow class, identified by a reference to its entry method, as in {@code
   * start(Checkout::run, "order-42", order)}. See {@link #start(WorkflowType, String, Object)}.
   */
  @SuppressWarnings("overloads") // the method reference selects the overload
  public <W, R extends @Nullable Object> SimulatedTypedRun<W, R> start(
      Entry.None<W, R> entry, String id) {
    return startOf(entry, id);
  }

  /**
   * Starts a run of a workflow class whose entry method has one parameter. See {@link
   * #start(Entry.None, String)}.
   */
  public <W, A extends @Nullable Object, R extends @Nullable Object> SimulatedTypedRun<W, R> start(
      Entry.One<W, A, R> entry, String id, A input) {
    return startOf(entry, id, input);
  }

  /**
   * Starts a run of a workflow class whose entry method has two parameters. See {@link
   * #start(Entry.None, String)}.
   */
  public <W, A extends @Nullable Object, B extends @Nullable Object, R extends @Nullable Object>
      SimulatedTypedRun<W, R> start(Entry.Two<W, A, B, R> entry, String id, A first, B second) {
    return startOf(entry, id, first, second);
  }

  /**
   * Starts a run of a workflow class whose entry method has three parameters. See {@link
   * #start(Entry.None, String)}.
   */
  public <
          W,
          A extends @Nullable Object,
          B extends @Nullable Object,
          C extends @Nullable Object,
          R extends @Nullable Object>
      SimulatedTypedRun<W, R> start(
          Entry.Three<W, A, B, C, R> entry, String id, A first, B second, C third) {
    return startOf(entry, id, first, second, third);
  }

  /**
   * Starts a run of a workflow class whose entry method is void and has no parameters. See {@link
   * #start(Entry.None, String)}.
   */
  @SuppressWarnings("overloads") // the method reference selects the overload
  public <W> SimulatedTypedRun<W, @Nullable Void> start(Entry.NoneVoid<W> entry, String id) {
    return startOf(entry, id);
  }

  /**
   * Starts a run of a workflow class whose entry method is void and has one parameter. See {@link
   * #start(Entry.None, String)}.
   */
  public <W, A extends @Nullable Object> SimulatedTypedRun<W, @Nullable Void> start(
      Entry.OneVoid<W, A> entry, String id, A input) {
    return startOf(entry, id, input);
  }

  /**
   * Starts a run of a workflow class whose entry method is void and has two parameters. See {@link
   * #start(Entry.None, String)}.
   */
  public <W, A extends @Nullable Object, B extends @Nullable Object>
      SimulatedTypedRun<W, @Nullable Void> start(
          Entry.TwoVoid<W, A, B> entry, String id, A first, B second) {
    return startOf(entry, id, first, second);
  }

  /**
   * Starts a run of a workflow class whose entry method is void and has three parameters. See
   * {@link #start(Entry.None, String)}.
   */
  public <W, A extends @Nullable Object, B extends @Nullable Object, C extends @Nullable Object>
      SimulatedTypedRun<W, @Nullable Void> start(
          Entry.ThreeVoid<W, A, B, C> entry, String id, A first, B second, C third) {
    return startOf(entry, id, first, second, third);
  }

  @SuppressWarnings("unchecked") // the reference's type says what the entry method returns
  private <W, R extends @Nullable Object> SimulatedTypedRun<W, R> startOf(
      Serializable entry, String id, @Nullable Object... input) {
    AnnotatedClasses.PlainStart start = new Calls().plain(entry, input);
    Run<?> run = (Run<?>) start(start.type(), id, start.input());
    return new ClassRun<>((WorkflowType<?, R>) start.type(), id, run.number);
  }

  /** Returns whether a request failed with a retryable error. Throws any other error. */
  static boolean refused(CompletableFuture<?> request) {
    try {
      request.join();
      return false;
    } catch (CompletionException failed) {
      if (failed.getCause() instanceof RefusedException refused
          && (refused.code() == RefusedException.Code.NO_LEADER
              || refused.code() == RefusedException.Code.UNAVAILABLE
              || refused.code() == RefusedException.Code.OVERLOADED)) {
        return true;
      }
      if (failed.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      throw failed;
    }
  }

  WorkflowEngine engine(int node) {
    return Objects.requireNonNull(session().control().engine(node), "node n" + node + " is down");
  }

  /** Returns a description of a run, as seen by the node that executes it. */
  public RunDescription describe(String id) {
    return describe(session().awaitUpToDateOwner(id), id);
  }

  /** Returns a workflow's owner, advancing time until there is one. */
  int ownerOf(String id) {
    Session session = session();
    session.await("an owner for " + id, () -> session.control().ownerOf(id) != 0);
    return session.control().ownerOf(id);
  }

  /** Describes a run from one node's state, which may be stale. */
  RunDescription describe(int node, String id) {
    RunDescription run = engine(node).views().describe(id);
    if (run == null) {
      throw new RefusedException(RefusedException.Code.UNKNOWN_WORKFLOW, "no run has the id " + id);
    }
    return SealingRequester.shown(envelopes(), run);
  }

  private class Run<O extends @Nullable Object> implements SimulatedRun<O>, ForwardingHandle<O> {
    private final WorkflowType<?, O> type;
    private final String id;
    private final long number;
    private @Nullable RunEnd end;

    private Run(WorkflowType<?, O> type, String id, long number) {
      this.number = number;
      this.type = type;
      this.id = id;
    }

    @Override
    public String id() {
      return id;
    }

    @Override
    public WorkflowHandle<?> plain() {
      return VirtualCluster.this.client(false).<O>handleOf(id, number, type.resultType());
    }

    @Override
    public boolean isDone() {
      Session session = session();
      for (int node = 1; node <= session.size() && end == null; node++) {
        WorkflowEngine engine = session.control().engine(node);
        CompletableFuture<RunEnd> endFuture =
            engine == null ? null : engine.waits().awaitEnd(id, number);
        if (endFuture != null && endFuture.isDone() && !endFuture.isCompletedExceptionally()) {
          end = endFuture.join();
        }
      }
      return end != null;
    }

    @Override
    @SuppressWarnings({"unchecked", "NullAway"}) // decode returns the declared class, or null
    public O result() {
      RunEnd runEnd = awaitEnd(id, number);
      end = runEnd;
      Result outcome = SealedResults.open(envelopes(), "the result of " + id, runEnd.outcome());
      if (outcome instanceof Result.Failure failure) {
        throw failure.explain(
            new WorkflowFailedException(
                "workflow \"" + id + "\"", runEnd.status(), failure.type(), failure.message()));
      }
      return (O)
          payloads
              .trusted()
              .decode("the result of " + id, type.resultType(), ((Result.Value) outcome).json());
    }

    @Override
    public RunDescription describe() {
      return VirtualCluster.this.describe(id);
    }
  }

  private final class ClassRun<W, R extends @Nullable Object> extends Run<R>
      implements SimulatedTypedRun<W, R>, RunCalls<W> {
    private ClassRun(WorkflowType<?, R> type, String id, long number) {
      super(type, id, number);
    }

    @Override
    public RaftoralClient client() {
      return reliableClient();
    }
  }

  /** Lets time pass until a run has ended on a node. */
  RunEnd awaitEnd(String id) {
    return awaitEnd(id, Request.AwaitEnd.ANY);
  }

  private RunEnd awaitEnd(String id, long run) {
    Session session = session();
    while (true) {
      session.await("a node that is up", () -> session.control().active() != 0);
      int node = session.control().active();
      CompletableFuture<RunEnd> end = engine(node).waits().awaitEnd(id, run);
      session.awaitEnd(id, () -> end.isDone() || session.control().active() != node);
      if (end.isDone() && !end.isCompletedExceptionally()) {
        return end.join();
      }
      if (end.isDone() && end.exceptionNow() instanceof RefusedException deleted) {
        throw deleted;
      }
    }
  }

  /**
   * Deploys new workflow code to all nodes with a rolling restart. The given types replace those
   * with the same name and version. Open runs continue with the new code, and the test fails if
   * that code diverges from their journals.
   *
   * @see Workflow#changed
   */
  public void deploy(WorkflowType<?, ?>... changed) {
    deployTo(nodes(), changed);
  }

  /**
   * Deploys a changed workflow class to all nodes with a rolling restart. If it replaces a
   * different class, both need the same name in {@code @DistributedWorkflow(name = …)}. See {@link
   * #deploy(WorkflowType...)}.
   *
   * @param dependencies the arguments of its constructor
   */
  public void deploy(Class<?> workflow, Object... dependencies) {
    deployedClasses.clear();
    deployTo(nodes(), workflow, dependencies);
  }

  /**
   * Deploys to some nodes only, as a canary or an unfinished rollout does. The other nodes keep
   * their code. A node that is down is started. See {@link #deploy(WorkflowType...)}.
   *
   * @param nodes the names of the nodes, in the order in which they are restarted
   */
  public void deployTo(List<String> nodes, WorkflowType<?, ?>... changed) {
    session().deploy(nodes.stream().map(this::number).toList(), List.of(changed));
    declareSchedules(List.of(changed));
  }

  private void declareSchedules(List<WorkflowType<?, ?>> types) {
    AnnotatedSchedule.of(types).forEach(each -> each.declaration(reliableClient()).attempt());
  }

  /**
   * Deploys a workflow class to some nodes only; see {@link #deployTo(List, WorkflowType...)}.
   *
   * @param dependencies the arguments of its constructor
   */
  public void deployTo(List<String> nodes, Class<?> workflow, Object... dependencies) {
    List<Object> arguments = Arrays.asList(dependencies.clone());
    DeployedClass deployedClass =
        deployedClasses.stream()
            .filter(each -> each.workflow.equals(workflow) && each.dependencies.equals(arguments))
            .findFirst()
            .orElseGet(() ->
                new DeployedClass(
                    workflow, arguments, settings.processTypes.register(workflow, dependencies)));
    deployedClasses.add(deployedClass);
    deployTo(nodes, deployedClass.type);
  }

  /**
   * Undoes the most recent {@code deploy} or {@code deployTo}: its nodes are restarted one at a
   * time with exactly the types that they had before. Calling it again undoes the deployment before
   * that.
   *
   * @throws IllegalStateException if there is no deployment to undo
   */
  public void rollBack() {
    declareSchedules(session().rollBack());
  }

  /** Returns the names of all nodes. */
  public List<String> nodes() {
    List<String> names = new ArrayList<>();
    for (int node = 1; node <= settings.nodes; node++) {
      names.add("n" + node);
    }
    return names;
  }

  /**
   * Returns the name of the leader, advancing virtual time until there is one. The leader executes
   * all workflows unless they are distributed among {@link #owner owners}.
   */
  public String leader() {
    Session session = session();
    session.await("a leader", () -> session.control().active() != 0);
    return "n" + session.control().active();
  }

  /**
   * Returns the name of the node that owns a workflow ID, whether or not such a workflow has
   * started. This is the leader unless {@link SimulatedCluster.Builder#owners} distributes
   * workflows. Virtual time advances until there is an owner.
   */
  public String owner(String id) {
    return "n" + ownerOf(id);
  }

  /**
   * Kills the node that owns a workflow, and returns its name. The crash is the same as in {@link
   * #killLeader()}.
   */
  public String killOwner(String id) {
    session().yieldToTestFault();
    String owner = owner(id);
    kill(owner);
    return owner;
  }

  /**
   * Kills the leader as if its machine had lost power, and returns its name. Virtual time advances
   * only if there is no leader yet, or until a fault of a {@link FaultPlan} has ended.
   */
  public String killLeader() {
    session().yieldToTestFault();
    String leader = leader();
    kill(leader);
    return leader;
  }

  /**
   * Schedules a crash of the node that next executes the named side effect, in any workflow. That
   * node is the leader or, with {@link SimulatedCluster.Builder#owners}, the workflow's owner. It
   * restarts two seconds later, so a test can schedule several crashes in sequence. This call does
   * not advance virtual time. The test fails if the side effect is never reached.
   *
   * <pre>{@code
   * cluster.killLeader(EffectMoment.DURING, "charge");
   * assertThat(cluster.start(CHECKOUT, "order-42", order).result()).isEqualTo("paid");
   * assertThat(bank.charges()).hasSize(1);       // the body ran twice, with the same operation key
   * }</pre>
   *
   * @param effect the side effect's name; for a method of a workflow class, this is the method name
   *     unless its annotation sets another
   */
  public void killLeader(EffectMoment moment, String effect) {
    session().effectCrashes().add(moment, effect);
  }

  /**
   * Kills a node, which loses its unsynced writes and stays down until it is restarted. Under a
   * {@link FaultPlan}, it first waits for the active faults to end.
   */
  public void kill(String node) {
    session().yieldToTestFault();
    session().control().kill(number(node));
    session().recordTestAction("kills " + node);
  }

  /**
   * Kills all workers, so that their running tasks time out when their leases expire. The workers
   * of {@link SimulatedCluster.Builder#worker} are replaced immediately. This call does not advance
   * virtual time.
   */
  public void killWorkers() {
    session().workers().killAll();
    session().recordTestAction("kills the workers");
  }

  /** Restarts a node that was killed. Does nothing if the node is running. */
  public void restart(String node) {
    if (!session().control().isUp(number(node))) {
      session().recordTestAction("restarts " + node);
    }
    session().control().restart(number(node));
  }

  /** Kills all nodes at the same time, as in a power failure, and restarts them. */
  public void restartAll() {
    nodes().forEach(this::kill);
    nodes().forEach(this::restart);
  }

  /**
   * Partitions the network between the given nodes and all others. The given nodes can still reach
   * each other, and earlier partitions remain in effect. Under a {@link FaultPlan}, it first waits
   * for the active faults to end.
   */
  public void partition(String... side) {
    TreeSet<Integer> inside = new TreeSet<>();
    for (String node : side) {
      inside.add(number(node));
    }
    session().yieldToTestFault();
    session().recordTestAction("cuts off " + String.join(", ", side));
    for (int from = 1; from <= settings.nodes; from++) {
      for (int to = 1; to <= settings.nodes; to++) {
        if (inside.contains(from) != inside.contains(to)) {
          session().control().cut(from, to, true);
        }
      }
    }
  }

  /** Removes all network partitions, and restarts every node that is down. */
  public void heal() {
    // A plan restores its own links, and would otherwise do so twice.
    session().awaitHealing();
    session().recordTestAction("heals the cluster");
    session().control().restoreLinks();
    nodes().forEach(this::restart);
  }

  private int number(String node) {
    int number = nodes().indexOf(node) + 1;
    if (number == 0) {
      throw new IllegalArgumentException("no node " + node + "; there are " + nodes());
    }
    return number;
  }

  /**
   * Prepares a test that runs a workflow repeatedly, injecting a fault at a different step each
   * time. Call {@link EveryStep#survives} to run it.
   *
   * @param id the workflow ID
   */
  public <I, O extends @Nullable Object> EveryStep<I, O> everyStepOf(
      WorkflowType<I, O> type, String id, I input) {
    return new EveryStep<>(
        this,
        type,
        id,
        input,
        StartOptions.DEFAULT,
        client -> {},
        LaterRequests.EMPTY,
        null,
        Set.of());
  }

  /**
   * Prepares a fault-injection test of a workflow class whose entry method has no parameters. See
   * {@link #everyStepOf(WorkflowType, String, Object)}.
   */
  @SuppressWarnings("overloads") // the method reference selects the overload
  public <W, O extends @Nullable Object> EveryStep<?, ?> everyStepOf(
      Entry.None<W, O> entry, String id) {
    return everyStepOfClass(entry, id);
  }

  /** Prepares a fault-injection test of a workflow class whose entry method has one parameter. */
  public <W, I, O extends @Nullable Object> EveryStep<?, ?> everyStepOf(
      Entry.One<W, I, O> entry, String id, I input) {
    return everyStepOfClass(entry, id, input);
  }

  /** Prepares a fault-injection test of a workflow class whose entry method has two parameters. */
  public <W, A extends @Nullable Object, B extends @Nullable Object, O extends @Nullable Object>
      EveryStep<?, ?> everyStepOf(Entry.Two<W, A, B, O> entry, String id, A first, B second) {
    return everyStepOfClass(entry, id, first, second);
  }

  /**
   * Prepares a fault-injection test of a workflow class whose entry method has three parameters.
   */
  public <
          W,
          A extends @Nullable Object,
          B extends @Nullable Object,
          C extends @Nullable Object,
          O extends @Nullable Object>
      EveryStep<?, ?> everyStepOf(
          Entry.Three<W, A, B, C, O> entry, String id, A first, B second, C third) {
    return everyStepOfClass(entry, id, first, second, third);
  }

  /**
   * Prepares a fault-injection test of a workflow class whose entry method is void and has no
   * parameters.
   */
  @SuppressWarnings("overloads") // the method reference selects the overload
  public <W> EveryStep<?, ?> everyStepOf(Entry.NoneVoid<W> entry, String id) {
    return everyStepOfClass(entry, id);
  }

  /**
   * Prepares a fault-injection test of a workflow class whose entry method is void and has one
   * parameter.
   */
  public <W, I extends @Nullable Object> EveryStep<?, ?> everyStepOf(
      Entry.OneVoid<W, I> entry, String id, I input) {
    return everyStepOfClass(entry, id, input);
  }

  /**
   * Prepares a fault-injection test of a workflow class whose entry method is void and has two
   * parameters.
   */
  public <W, A extends @Nullable Object, B extends @Nullable Object> EveryStep<?, ?> everyStepOf(
      Entry.TwoVoid<W, A, B> entry, String id, A first, B second) {
    return everyStepOfClass(entry, id, first, second);
  }

  /**
   * Prepares a fault-injection test of a workflow class whose entry method is void and has three
   * parameters.
   */
  public <W, A extends @Nullable Object, B extends @Nullable Object, C extends @Nullable Object>
      EveryStep<?, ?> everyStepOf(
          Entry.ThreeVoid<W, A, B, C> entry, String id, A first, B second, C third) {
    return everyStepOfClass(entry, id, first, second, third);
  }

  private EveryStep<?, ?> everyStepOfClass(
      Serializable entry, String id, @Nullable Object... input) {
    AnnotatedClasses.PlainStart start = new Calls().plain(entry, input);
    return everyStepOf(start.type(), id, start.input());
  }
}
