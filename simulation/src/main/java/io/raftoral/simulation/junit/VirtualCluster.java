package io.raftoral.simulation.junit;

import io.raftoral.workflow.AnnotatedClasses;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.Entry;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotated.Calls;
import io.raftoral.workflow.annotated.ForwardingHandle;
import io.raftoral.workflow.annotated.RunCalls;
import io.raftoral.workflow.base.JavaRelease;
import io.raftoral.workflow.client.ProtocolClient;
import io.raftoral.workflow.client.SealingRequester;
import io.raftoral.workflow.engine.RunEnd;
import io.raftoral.workflow.engine.WorkflowEngine;
import io.raftoral.workflow.payload.Envelopes;
import io.raftoral.workflow.payload.Payloads;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Request;
import io.raftoral.workflow.wire.Result;
import io.raftoral.workflow.wire.SealedResults;
import java.io.Serializable;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A whole Raftoral cluster in one thread and in virtual time, for tests of workflows: production
 * code on a simulated network, disk and clock. {@link SimulatedCluster} is one for each test of
 * JUnit; this class needs none of JUnit's, and is opened by hand:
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
 * <p>Nodes are named {@code n1}, {@code n2} and so on. Time passes only inside methods of this
 * class and of {@link SimulatedRun}: while they wait, and in {@link #advance}. Time in which
 * nothing happens is skipped, so a sleep of thirty days takes milliseconds. Side effects take no
 * time. A test does the same each time.
 *
 * <p>Workflow code and effects run on this thread or on threads that are scheduled by it; they must
 * not block on anything else, such as {@code Thread.sleep} or a socket, unless the builder has
 * {@link SimulatedCluster.Builder#effectsMayBlock}. A test fails if the cluster broke one of
 * Raftoral's own promises, or if a workflow did something else on one node than on another. That
 * shows at its end at the latest, when followers run what the leader has run.
 */
public class VirtualCluster implements AutoCloseable {
  private static final Duration RETRY = Duration.ofMillis(50);

  /** Id of the workflow that {@link #assertSurvivesCrashAtEveryStep} runs. */
  private static final String REPLAYED = "crash-replay";

  private final SimulatedCluster.Builder settings;
  private final Payloads payloads = Payloads.ofRequests();
  private @Nullable Session open;

  /** Lets the steps of one rollout deploy the same build. */
  private final List<DeployedClass> deployedClasses = new ArrayList<>();

  private record DeployedClass(
      Class<?> workflow, List<Object> dependencies, WorkflowType<?, ?> type) {}

  VirtualCluster(SimulatedCluster.Builder settings) {
    this.settings = settings;
  }

  private Envelopes envelopes() {
    return Envelopes.of(settings.valueCodec);
  }

  /** Configures a cluster of {@code nodes} nodes, 1 to 9. */
  public static SimulatedCluster.Builder of(int nodes) {
    if (!JavaRelease.RUNS_NODES) {
      throw new ConfigurationException(JavaRelease.tooOldFor("a simulated cluster"));
    }
    if (nodes < 1 || nodes > 9) {
      throw new IllegalArgumentException("a simulated cluster has 1 to 9 nodes, not " + nodes);
    }
    return new SimulatedCluster.Builder(nodes);
  }

  // ------------------------------------------------------------------------------------------------- life

  /** Starts a fresh cluster, in place of the one before. Returns when there is a leader. */
  public VirtualCluster open() {
    open(Session.SNAPSHOT_ENTRIES);
    return this;
  }

  /** Starts a fresh cluster whose nodes compact their logs after so many entries. */
  void open(int snapshotEntries) {
    settings.reset.run();
    deployedClasses.clear();
    open =
        new Session(
            settings.nodes,
            settings.seed,
            snapshotEntries,
            settings.types,
            settings.interceptors,
            settings.listener,
            settings.threads,
            settings.owners,
            envelopes());
    settings.workers.forEach(open.workers()::supervise);
  }

  /**
   * Ends the cluster, when followers have done what the leader has done. Throws an {@link
   * AssertionError} if a workflow did something else on them, if one of Raftoral's promises was
   * broken, or if a leader was to die at an effect that never came.
   */
  @Override
  public void close() {
    Session ending = open;
    open = null;
    if (ending != null) {
      ending.end();
      if (!ending.deaths().left().isEmpty()) {
        throw new AssertionError(
            "the leader was set to crash at a side effect that no workflow reached: "
                + ending.deaths().left());
      }
    }
  }

  Session session() {
    return Objects.requireNonNull(
        open,
        "the cluster is not open: register it with @RegisterExtension on a field that is not static, or call open()");
  }

  // ------------------------------------------------------------------------------------------------- time

  /** The simulated time. */
  public Instant now() {
    return Instant.ofEpochMilli(session().nowMs());
  }

  /** Lets simulated time pass, with its timers, elections and workflows. */
  public void advance(Duration duration) {
    session().advance(duration);
  }

  // --------------------------------------------------------------------------------------------
  // workflows

  /**
   * A client as in production, for workflow classes, signals, updates and queries. Its calls let
   * time pass until they are answered; those that take a timeout mean simulated time. To be used on
   * the test's own thread, and in side effects.
   */
  public RaftoralClient client() {
    return new ProtocolClient(
        new SimulatedRequester(this),
        SimulatedRequester.PATIENCE,
        settings.clientInterceptors,
        settings.valueCodec);
  }

  /**
   * Starts a run, or finds it. Returns when the start is committed.
   *
   * @throws RefusedException if the start is refused for good, as in production
   */
  public <I, O extends @Nullable Object> SimulatedRun<O> start(
      WorkflowType<I, O> type, String id, I input) {
    Session session = session();
    byte[] json = payloads.encode("the input of " + id, type.inputType(), input);
    boolean[] done = {false};
    while (!done[0]) {
      session.await("a node that starts " + id, () -> session.control().actsFor(id) != 0);
      int node = session.control().actsFor(id);
      CompletableFuture<Answer> started =
          engine(node)
              .requests()
              .execute(new Request.Start(type.name(), type.version(), id, json.clone()));
      session.runFor(
          Duration.ofSeconds(2), () -> started.isDone() || !session.control().isUp(node));
      done[0] = started.isDone() && !refused(started);
      if (!done[0]) {
        session.runFor(RETRY, () -> false);
      }
    }
    return new Run<>(type, id);
  }

  /**
   * Starts a run of a workflow class, by its entry method: {@code start(Checkout::run, "order-42",
   * order)}. See {@link #start(WorkflowType, String, Object)}.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public <W, R extends @Nullable Object> SimulatedTypedRun<W, R> start(
      Entry.None<W, R> entry, String id) {
    return startOf(entry, id);
  }

  /** Starts a run by an entry method with one parameter; see {@link #start(Entry.None, String)}. */
  public <W, A extends @Nullable Object, R extends @Nullable Object> SimulatedTypedRun<W, R> start(
      Entry.One<W, A, R> entry, String id, A input) {
    return startOf(entry, id, input);
  }

  /**
   * Starts a run by an entry method with two parameters; see {@link #start(Entry.None, String)}.
   */
  public <W, A extends @Nullable Object, B extends @Nullable Object, R extends @Nullable Object>
      SimulatedTypedRun<W, R> start(Entry.Two<W, A, B, R> entry, String id, A first, B second) {
    return startOf(entry, id, first, second);
  }

  /**
   * Starts a run by an entry method with three parameters; see {@link #start(Entry.None, String)}.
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
   * Starts a run by an entry method without parameters that returns nothing; see {@link
   * #start(Entry.None, String)}.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public <W> SimulatedTypedRun<W, @Nullable Void> start(Entry.NoneVoid<W> entry, String id) {
    return startOf(entry, id);
  }

  /**
   * Starts a run by an entry method with one parameter that returns nothing; see {@link
   * #start(Entry.None, String)}.
   */
  public <W, A extends @Nullable Object> SimulatedTypedRun<W, @Nullable Void> start(
      Entry.OneVoid<W, A> entry, String id, A input) {
    return startOf(entry, id, input);
  }

  /**
   * Starts a run by an entry method with two parameters that returns nothing; see {@link
   * #start(Entry.None, String)}.
   */
  public <W, A extends @Nullable Object, B extends @Nullable Object>
      SimulatedTypedRun<W, @Nullable Void> start(
          Entry.TwoVoid<W, A, B> entry, String id, A first, B second) {
    return startOf(entry, id, first, second);
  }

  /**
   * Starts a run by an entry method with three parameters that returns nothing; see {@link
   * #start(Entry.None, String)}.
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
    start(start.type(), id, start.input());
    return new ClassRun<>((WorkflowType<?, R>) start.type(), id);
  }

  /** Whether it is worth asking again; throws if it is not. */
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

  /** Describes a run as the node has it that acts for it. */
  public RunDescription describe(String id) {
    return describe(actsFor(id), id);
  }

  /** The node that acts for a workflow; lets time pass until there is one. */
  int actsFor(String id) {
    Session session = session();
    session.await("an owner for " + id, () -> session.control().actsFor(id) != 0);
    return session.control().actsFor(id);
  }

  /** Describes a run as any running node has it, which may be behind. */
  RunDescription describe(int node, String id) {
    RunDescription run = engine(node).views().describe(id);
    if (run == null) {
      throw new RefusedException(RefusedException.Code.UNKNOWN_WORKFLOW, "no run has the id " + id);
    }
    return SealingRequester.shown(envelopes(), run);
  }

  private class Run<O extends @Nullable Object> implements SimulatedRun<O> {
    private final WorkflowType<?, O> type;
    private final String id;
    private @Nullable RunEnd end;

    private Run(WorkflowType<?, O> type, String id) {
      this.type = type;
      this.id = id;
    }

    @Override
    public String id() {
      return id;
    }

    /** The run as clients have it. */
    WorkflowHandle<?> handle() {
      return VirtualCluster.this.client().handle(id, TypeRef.<O>of(type.resultType()));
    }

    @Override
    public void signal(String signal, @Nullable Object value) {
      handle().signal(signal, value);
    }

    @Override
    public <R extends @Nullable Object> R update(
        String update, Class<R> resultClass, @Nullable Object value) {
      return handle().update(update, resultClass, value);
    }

    @Override
    public <R extends @Nullable Object> R query(String query, Class<R> resultClass) {
      return handle().query(query, resultClass);
    }

    @Override
    public void cancel(String reason) {
      handle().cancel(reason);
    }

    @Override
    public boolean isDone() {
      Session session = session();
      for (int node = 1; node <= session.size() && end == null; node++) {
        WorkflowEngine engine = session.control().engine(node);
        CompletableFuture<RunEnd> known = engine == null ? null : engine.waits().awaitEnd(id);
        if (known != null && known.isDone() && !known.isCompletedExceptionally()) {
          end = known.join();
        }
      }
      return end != null;
    }

    @Override
    @SuppressWarnings({
      "unchecked",
      "NullAway"
    }) // decode returns what the class says, null if there is none
    public O result() {
      RunEnd over = awaitEnd(id);
      end = over;
      Result outcome = SealedResults.open(envelopes(), "the result of " + id, over.outcome());
      if (outcome instanceof Result.Failure failure) {
        throw failure.explain(
            new WorkflowFailedException(
                "workflow \"" + id + "\"", over.status(), failure.type(), failure.message()));
      }
      return (O)
          payloads.decode(
              "the result of " + id, type.resultType(), ((Result.Value) outcome).json());
    }

    @Override
    public RunDescription describe() {
      return VirtualCluster.this.describe(id);
    }
  }

  private final class ClassRun<W, R extends @Nullable Object> extends Run<R>
      implements SimulatedTypedRun<W, R>, ForwardingHandle<R>, RunCalls<W> {
    private ClassRun(WorkflowType<?, R> type, String id) {
      super(type, id);
    }

    @Override
    public WorkflowHandle<?> plain() {
      return handle();
    }

    @Override
    public RaftoralClient client() {
      return VirtualCluster.this.client();
    }
  }

  /** Lets time pass until a run has ended on a node. */
  RunEnd awaitEnd(String id) {
    Session session = session();
    while (true) {
      session.await("a node that is up", () -> session.control().active() != 0);
      int node = session.control().active();
      CompletableFuture<RunEnd> end = engine(node).waits().awaitEnd(id);
      session.awaitEnd(id, () -> end.isDone() || session.control().active() != node);
      if (end.isDone() && !end.isCompletedExceptionally()) {
        return end.join();
      }
    }
  }

  /**
   * Rolls out a new release of the service: every node starts anew, one after the other, with these
   * types in place of those of the same name and version. Runs that are open go on with the new
   * code, and the test fails if that does something else than they have recorded.
   *
   * @see Workflow#changed
   */
  public void deploy(WorkflowType<?, ?>... changed) {
    deployTo(nodes(), changed);
  }

  /**
   * Rolls out a changed workflow class; see {@link #deploy(WorkflowType...)}. If it is another
   * class than the one before, both need the same name in {@code @DistributedWorkflow(name = …)}.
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
  }

  /**
   * Deploys a workflow class to some nodes only; see {@link #deployTo(List, WorkflowType...)}.
   *
   * @param dependencies the arguments of its constructor
   */
  public void deployTo(List<String> nodes, Class<?> workflow, Object... dependencies) {
    List<Object> arguments = Arrays.asList(dependencies.clone());
    DeployedClass known =
        deployedClasses.stream()
            .filter(each -> each.workflow.equals(workflow) && each.dependencies.equals(arguments))
            .findFirst()
            .orElseGet(
                () ->
                    new DeployedClass(
                        workflow, arguments, WorkflowType.of(workflow, dependencies)));
    deployedClasses.add(known);
    deployTo(nodes, known.type);
  }

  /**
   * Undoes the most recent {@code deploy} or {@code deployTo}: its nodes are restarted one at a
   * time with exactly the types that they had before. Calling it again undoes the deployment before
   * that.
   *
   * @throws IllegalStateException if there is no deployment to undo
   */
  public void rollBack() {
    session().rollBack();
  }

  // -----------------------------------------------------------------------------------------------
  // faults

  /** The names of all nodes. */
  public List<String> nodes() {
    List<String> names = new ArrayList<>();
    for (int node = 1; node <= settings.nodes; node++) {
      names.add("n" + node);
    }
    return names;
  }

  /**
   * The node that leads, and runs workflows actively unless they have {@link #owner owners}; lets
   * time pass until there is one.
   */
  public String leader() {
    Session session = session();
    session.await("a leader", () -> session.control().active() != 0);
    return "n" + session.control().active();
  }

  /**
   * The node that acts for a workflow, whether one of this id has begun or not: the leader, unless
   * the builder has {@link SimulatedCluster.Builder#owners}. Lets time pass until there is one.
   */
  public String owner(String id) {
    return "n" + actsFor(id);
  }

  /**
   * Kills the node that acts for a workflow, as {@link #killLeader()} does the leader. Returns its
   * name.
   */
  public String killOwner(String id) {
    String owner = owner(id);
    kill(owner);
    return owner;
  }

  /**
   * Kills the leader: its process dies and its machine loses power. Returns its name. Lets no time
   * pass.
   */
  public String killLeader() {
    String leader = leader();
    kill(leader);
    return leader;
  }

  /**
   * Kills the node that runs a side effect, the next time that one of this name comes, of whichever
   * workflow: the leader or, where there are {@link SimulatedCluster.Builder#owners}, the
   * workflow's owner. It starts again two seconds later, so that a test may kill several, one after
   * the other. Lets no time pass. The test fails if the effect never came.
   *
   * <pre>{@code
   * cluster.killLeader(EffectMoment.DURING, "charge");
   * assertThat(cluster.start(CHECKOUT, "order-42", order).result()).isEqualTo("paid");
   * assertThat(bank.charges()).hasSize(1);       // the body ran twice, with the same operation key
   * }</pre>
   *
   * @param effect its name; of a method of a workflow class the method's, unless its annotation
   *     says another
   */
  public void killLeader(EffectMoment moment, String effect) {
    session().deaths().add(moment, effect);
  }

  /** Kills a node; what it had not synced is lost. It stays down until it is restarted. */
  public void kill(String node) {
    session().control().kill(number(node));
  }

  /**
   * Kills all workers, so that their running tasks time out when their leases expire. The workers
   * of {@link SimulatedCluster.Builder#worker} are replaced immediately. Lets no time pass.
   */
  public void killWorkers() {
    session().workers().killAll();
  }

  /** Starts a node that was killed; does nothing if it runs. */
  public void restart(String node) {
    session().control().restart(number(node));
  }

  /** All nodes lose power at once and start again. */
  public void restartAll() {
    nodes().forEach(this::kill);
    nodes().forEach(this::restart);
  }

  /**
   * Cuts these nodes off from all others; they still reach each other. Adds to earlier partitions.
   */
  public void partition(String... side) {
    TreeSet<Integer> inside = new TreeSet<>();
    for (String node : side) {
      inside.add(number(node));
    }
    for (int from = 1; from <= settings.nodes; from++) {
      for (int to = 1; to <= settings.nodes; to++) {
        if (inside.contains(from) != inside.contains(to)) {
          session().control().cut(from, to, true);
        }
      }
    }
  }

  /** Heals the network, and starts every node that is down. */
  public void heal() {
    session().control().mend();
    nodes().forEach(this::restart);
  }

  private int number(String node) {
    int number = nodes().indexOf(node) + 1;
    if (number == 0) {
      throw new IllegalArgumentException("no node " + node + "; there are " + nodes());
    }
    return number;
  }

  // ---------------------------------------------------------------------------------------- at
  // every step

  /**
   * Prepares runs of a workflow, each with a disaster at another step.
   *
   * @param id of the workflow
   */
  public <I, O extends @Nullable Object> EveryStep<I, O> everyStepOf(
      WorkflowType<I, O> type, String id, I input) {
    return new EveryStep<>(
        this, type, id, input, StartOptions.DEFAULT, client -> {}, LaterRequests.EMPTY, run -> {});
  }

  /**
   * Prepares runs of a workflow class, by its entry method; see {@link #everyStepOf(WorkflowType,
   * String, Object)}.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public <W, O extends @Nullable Object> EveryStep<?, ?> everyStepOf(
      Entry.None<W, O> entry, String id) {
    return everyStepOfClass(entry, id);
  }

  /** The same for an entry method of another form. */
  public <W, I, O extends @Nullable Object> EveryStep<?, ?> everyStepOf(
      Entry.One<W, I, O> entry, String id, I input) {
    return everyStepOfClass(entry, id, input);
  }

  /** The same for an entry method of another form. */
  public <W, A extends @Nullable Object, B extends @Nullable Object, O extends @Nullable Object>
      EveryStep<?, ?> everyStepOf(Entry.Two<W, A, B, O> entry, String id, A first, B second) {
    return everyStepOfClass(entry, id, first, second);
  }

  /** The same for an entry method of another form. */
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

  /** The same for an entry method of another form. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public <W> EveryStep<?, ?> everyStepOf(Entry.NoneVoid<W> entry, String id) {
    return everyStepOfClass(entry, id);
  }

  /** The same for an entry method of another form. */
  public <W, I extends @Nullable Object> EveryStep<?, ?> everyStepOf(
      Entry.OneVoid<W, I> entry, String id, I input) {
    return everyStepOfClass(entry, id, input);
  }

  /** The same for an entry method of another form. */
  public <W, A extends @Nullable Object, B extends @Nullable Object> EveryStep<?, ?> everyStepOf(
      Entry.TwoVoid<W, A, B> entry, String id, A first, B second) {
    return everyStepOfClass(entry, id, first, second);
  }

  /** The same for an entry method of another form. */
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

  /**
   * Runs a workflow on a fresh cluster without any fault, then once more for each of its steps and
   * each of three moments, with the leader dying there: as soon as the step is committed; when it
   * has done what comes next (an effect, say) and no other node has its outcome; and, where an
   * at-most-once effect comes next, when that was announced and run and no other node has its
   * outcome. Each run has to end as the first one did. Closes the present cluster. The same as
   * {@code everyStepOf(…).survives(Disaster.LEADER_CRASH)}; see there for other disasters.
   *
   * @throws AssertionError if one does not, naming the position, what was recorded there, and what
   *     was different
   */
  public <I, O extends @Nullable Object> void assertSurvivesCrashAtEveryStep(
      WorkflowType<I, O> type, I input) {
    assertSurvivesCrashAtEveryStep(type, input, run -> {});
  }

  /**
   * Lets the leader die at every step of a workflow class; see {@link
   * #assertSurvivesCrashAtEveryStep(WorkflowType, Object)}.
   */
  public <W, I, O extends @Nullable Object> void assertSurvivesCrashAtEveryStep(
      Entry.One<W, I, O> entry, I input) {
    everyStepOf(entry, REPLAYED, input).survives(Disaster.LEADER_CRASH);
  }

  /**
   * Lets the leader die at every step, and checks each run; see {@link
   * #assertSurvivesCrashAtEveryStep(WorkflowType, Object)}.
   *
   * @param check is given each run when it has ended, and throws if the run or its side effects are
   *     wrong
   */
  public <I, O extends @Nullable Object> void assertSurvivesCrashAtEveryStep(
      WorkflowType<I, O> type, I input, Consumer<RunDescription> check) {
    everyStepOf(type, REPLAYED, input).withCheck(check).survives(Disaster.LEADER_CRASH);
  }
}
