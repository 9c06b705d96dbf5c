package io.raftoral.simulation.junit;

import io.raftoral.simulation.junit.Disaster.Moment;
import io.raftoral.simulation.junit.Session.Step;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunDescription.Checkpoint;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tests that a workflow survives a fault at each of its steps. It runs the workflow on a fresh
 * cluster without faults, and then again for each step, injecting a {@link Disaster} at that step.
 * A step is a journal position of the run, of one of its branches, of a run that it continues as,
 * or of another workflow that runs concurrently, such as a child.
 *
 * <pre>{@code
 * cluster.everyStepOf(PAYMENT, "p1", amount)
 *     .withRequests(client -> client.signal("p1", "approve", "request-1", "true"))
 *     .withCheck(run -> assertThat(bank.payments()).hasSize(1))
 *     .survives(Disaster.COLD_RESTART);
 * }</pre>
 *
 * <p>{@link #survivesRequests} and {@link #survivesCancellation} inject client requests instead of
 * a fault. The {@code with…} methods return a modified copy.
 */
public final class EveryStep<I, O extends @Nullable Object> {
  /** A run that takes no step for this long in Raft time has no timer, and needs a request. */
  private static final Duration STALL_TIME = Duration.ofMinutes(1);

  private final VirtualCluster cluster;
  private final WorkflowType<I, O> type;
  private final String id;
  private final I input;
  private final StartOptions options;
  private final Consumer<RaftoralClient> requests;
  private final LaterRequests laterRequests;
  private final @Nullable Consumer<RunDescription> check;
  private final Set<String> ignoredEffects;

  EveryStep(
      VirtualCluster cluster,
      WorkflowType<I, O> type,
      String id,
      I input,
      StartOptions options,
      Consumer<RaftoralClient> requests,
      LaterRequests laterRequests,
      @Nullable Consumer<RunDescription> check,
      Set<String> ignoredEffects) {
    this.cluster = cluster;
    this.type = type;
    this.id = id;
    this.input = input;
    this.options = options;
    this.requests = requests;
    this.laterRequests = laterRequests;
    this.check = check;
    this.ignoredEffects = ignoredEffects;
  }

  /** Returns a copy that starts each run with the given options. */
  public EveryStep<I, O> withOptions(StartOptions changed) {
    return new EveryStep<>(
        cluster, type, id, input, changed, requests, laterRequests, check, ignoredEffects);
  }

  /**
   * Returns a copy that sends client requests immediately after each run starts, and again after
   * the fault, like a client that received no response. Requests with the same request ID are
   * deduplicated. The workflow should wait, for example in a sleep, before it needs the requests;
   * otherwise it has already passed those steps when the fault is injected.
   */
  public EveryStep<I, O> withRequests(Consumer<RaftoralClient> changed) {
    return new EveryStep<>(
        cluster, type, id, input, options, changed, laterRequests, check, ignoredEffects);
  }

  /**
   * Returns a copy that sends client requests once, at the given time after each run starts,
   * whether or not the fault has occurred yet. Call it repeatedly to send requests at several
   * times:
   *
   * <pre>{@code
   * cluster.everyStepOf(Subscription::run, "s1", plan)
   *     .withRequestsAfter(Duration.ofDays(10), client -> client.handle("s1").signal("plan", "gold"))
   *     .withRequestsAfter(Duration.ofDays(45), client -> client.handle("s1").signal("end", true))
   *     .survives(Disaster.LEADER_CRASH);
   * }</pre>
   */
  public EveryStep<I, O> withRequestsAfter(Duration time, Consumer<RaftoralClient> sent) {
    if (time.isNegative()) {
      throw new IllegalArgumentException(
          "requests cannot be sent before the start, but these are to be sent after " + time);
    }
    return new EveryStep<>(
        cluster,
        type,
        id,
        input,
        options,
        requests,
        laterRequests.with(time, sent),
        check,
        ignoredEffects);
  }

  /**
   * Returns a copy that calls the given check after each run has ended. The check should throw if
   * the run or its side effects are wrong.
   */
  public EveryStep<I, O> withCheck(Consumer<RunDescription> changed) {
    return new EveryStep<>(
        cluster, type, id, input, options, requests, laterRequests, changed, ignoredEffects);
  }

  /**
   * Returns a copy that lets a fault change the arguments of these side effects or tasks, in
   * addition to those named earlier. Use it for arguments that depend on time or on random values.
   */
  public EveryStep<I, O> ignoringArgumentsOf(String... effects) {
    Set<String> ignored = new HashSet<>(ignoredEffects);
    ignored.addAll(List.of(effects));
    return new EveryStep<>(
        cluster, type, id, input, options, requests, laterRequests, check, ignored);
  }

  /**
   * Asserts that the workflow handles client requests, such as signals, whenever they arrive. For
   * each step, it sends them after the commit, during the following wait, just before the next step
   * is proposed, and while that step is replicated, each time on a fresh cluster.
   *
   * <p>Every run must end, and pass the {@linkplain #withCheck check}. Without a check, it must not
   * fail, unless the run without these requests fails with the same exception type, and cancelled
   * code must not call a step outside {@code Workflow.shielded}. If a request is refused because
   * the run has ended, the rest of {@code injected} is skipped.
   *
   * @throws AssertionError with the step, the moment and the journal of the first run that is wrong
   */
  public void survivesRequests(Consumer<RaftoralClient> injected) {
    injectRequests("the requests arrive", injected);
  }

  /**
   * Cancels the workflow at each of its steps, and checks the runs like {@link #survivesRequests}.
   */
  public void survivesCancellation() {
    injectRequests("it is cancelled", client -> client.cancel(id, "cancelled by the test"));
  }

  private void injectRequests(String event, Consumer<RaftoralClient> injected) {
    Session first = open(Session.SNAPSHOT_ENTRIES);
    List<InjectionPoints.Point> points = findPoints(first);
    RunDescription baseline = cluster.describe(id);
    List<Step> steps = first.steps(first.control().active());
    for (InjectionPoints.Point point : points) {
      String when =
          "when "
              + event
              + " at "
              + description(steps, point.step(), baseline)
              + ", "
              + point.phase().description;
      Session session = open(Session.SNAPSHOT_ENTRIES);
      try {
        LaterRequests.Playback playback = start(session);
        playback.await(() -> point.isReached(session));
        session.await("step " + point.step(), () -> point.isReached(session));
        send(injected);
        finish(session, playback);
      } catch (AssertionError | RaftoralException runFailure) {
        throw failureOf(when, runFailure);
      }
      RunDescription run = cluster.describe(id);
      boolean failed =
          run.summary().status() == RunStatus.FAILED
              && !Objects.equals(run.failureType(), baseline.failureType());
      String problem = failed ? describeOutcome(run) : session.userErrors().refusedStep();
      if (check == null && problem != null) {
        throw new AssertionError(
            failure(when, run)
                + "\n"
                + problem
                + "\nif that is expected, check the outcome with withCheck(…)");
      }
      verify(when, run);
    }
  }

  /** Runs the workflow until it ends, or until it waits for the requests that will be injected. */
  private List<InjectionPoints.Point> findPoints(Session session) {
    InjectionPoints points = new InjectionPoints(session);
    LaterRequests.Playback playback = start(session);
    CompletableFuture<?> end = cluster.engine(session.awaitUpToDateOwner(id)).waits().awaitEnd(id);
    BooleanSupplier ended =
        () -> {
          points.observe();
          return end.isDone();
        };
    playback.await(ended);
    session.awaitEndOrOperator(id, () -> ended.getAsBoolean() || points.hasStalledFor(STALL_TIME));
    return points.points();
  }

  /**
   * Asserts that the workflow survives the given fault at each of its steps. Every run must end
   * like the fault-free run, with the same journal on all nodes. {@code @SideEffect} methods and
   * tasks must also get the {@linkplain #ignoringArgumentsOf same arguments}. This method closes
   * the current cluster, and leaves the last cluster that it creates open.
   *
   * <p>The fault is also injected while the test's requests wait for an update's result. Such a run
   * must end with the same status and pass the check, but its result and arguments may differ.
   *
   * @throws AssertionError if a run ends differently; the message gives the step, what was recorded
   *     there, and the difference
   */
  public void survives(Disaster disaster) {
    if (cluster.nodes().size() < disaster.nodes()) {
      throw new IllegalArgumentException(
          "the failure in which "
              + disaster.description()
              + " requires "
              + disaster.nodes()
              + " nodes, but the cluster has "
              + cluster.nodes().size());
    }
    Session first = open(disaster);
    Set<Integer> updateSteps = new HashSet<>();
    first.observeUpdates(() -> updateSteps.add(first.steps(first.control().active()).size()));
    finish(first, start(first));
    RunDescription baseline = cluster.describe(id);
    List<Step> steps = first.steps(first.control().active());
    verify("without any disaster", baseline, baseline);
    for (int step = 1; step < steps.size(); step++) {
      for (Moment moment : disaster.moments()) {
        String when =
            "when "
                + disaster.description()
                + " at "
                + description(steps, step, baseline)
                + ", "
                + moment.description();
        if (updateSteps.contains(step)) {
          Session updating = open(disaster);
          updating.renewLeasesBefore(step, first);
          survivesDuringUpdate(
              updating, step, disaster, moment, when + ", during an update", baseline);
        }
        Session session = open(disaster);
        if (moment != Moment.COMMITTED) {
          session.renewLeasesBefore(step, first);
        }
        RunDescription run;
        try {
          run = replay(session, step, disaster, moment);
        } catch (AssertionError runFailure) {
          throw failureOf(when, runFailure);
        }
        if (run != null) {
          verify(when, run, baseline);
          String difference =
              session.effectArguments().differenceFrom(first.effectArguments(), ignoredEffects);
          if (difference != null) {
            throw new AssertionError(failure(when, run) + "\n" + difference);
          }
        }
      }
    }
  }

  /** Injects the fault while an update blocks its sender, where {@link #replay} waits for both. */
  private void survivesDuringUpdate(
      Session session,
      int step,
      Disaster disaster,
      Moment moment,
      String when,
      RunDescription baseline) {
    DisasterInjector injector = new DisasterInjector(session);
    injector.prepare(disaster);
    session.observeUpdates(() -> {
      if (isAt(session, step) && session.control().ownerOf(id) != 0) {
        session.observeUpdates(() -> {});
        if (moment == Moment.OUTCOME_IS_LOST) {
          int leader = session.control().active();
          long applied = session.applied(leader);
          session.runFor(DisasterInjector.ISOLATION_TIME, () -> session.applied(leader) > applied);
        }
        injector.inject(disaster, moment, id);
      }
    });
    try {
      finish(session, start(session));
    } catch (AssertionError | RaftoralException runFailure) {
      throw failureOf(when, runFailure);
    }
    // A handler may read the clock, so results and arguments may differ.
    RunDescription run = cluster.describe(id);
    verify(when, run, run.summary().status() == baseline.summary().status() ? run : baseline);
  }

  private AssertionError failureOf(String when, Throwable cause) {
    int leader = cluster.session().control().active();
    return new AssertionError(
        (leader == 0 ? title(when) : failure(when, cluster.describe(leader, id)))
            + "\n"
            + cause.getMessage(),
        cause);
  }

  private String description(List<Step> steps, int number, RunDescription baseline) {
    Step step = steps.get(number - 1);
    String location = "position " + step.position();
    if (!step.workflowId().equals(id)) {
      return location + " of " + step.workflowId();
    }
    // Branches, and runs that continue the first one, have positions of their own.
    if (steps.stream().filter(step::equals).count() > 1) {
      return location + " (step " + number + " of " + steps.size() + ")";
    }
    for (Checkpoint checkpoint : baseline.journal()) {
      if (checkpoint.position() == step.position()) {
        return location + " (" + (checkpoint.kind() + " " + checkpoint.name()).strip() + ")";
      }
    }
    return location + " (its start)";
  }

  private Session open(Disaster disaster) {
    // Compact after every entry, so that an offline node needs a snapshot.
    Session session = open(disaster == Disaster.SNAPSHOT_CATCH_UP ? 1 : Session.SNAPSHOT_ENTRIES);
    session.recordEffectArguments();
    session.keepLeaderUpToDate();
    return session;
  }

  private Session open(int snapshotEntries) {
    cluster.close();
    cluster.open(snapshotEntries);
    return cluster.session();
  }

  /** Runs the workflow with a fault at this step. Returns null if the step has no such moment. */
  private @Nullable RunDescription replay(
      Session session, int step, Disaster disaster, Moment moment) {
    DisasterInjector injector = new DisasterInjector(session);
    injector.prepare(disaster);
    LaterRequests.Playback playback = start(session);
    playback.await(() -> isAt(session, step));
    session.await("step " + step, () -> isAt(session, step));
    if (moment == Moment.OUTCOME_IS_LOST && !awaitIntent(session, step)) {
      return null;
    }
    injector.inject(disaster, moment, id);
    send(requests);
    finish(session, playback);
    return cluster.describe(id);
  }

  private LaterRequests.Playback start(Session session) {
    LaterRequests.Playback playback = laterRequests.begin(session, this::send);
    var ignored = cluster.client().start(type, id, input, options);
    send(requests);
    return playback;
  }

  private void send(Consumer<RaftoralClient> sent) {
    try {
      sent.accept(cluster.client());
    } catch (RefusedException refused) {
      if (refused.code() != RefusedException.Code.RUN_ENDED) {
        throw refused;
      }
    }
  }

  private static boolean isAt(Session session, int step) {
    int leader = session.control().active();
    return leader != 0 && session.steps(leader).size() >= step;
  }

  /**
   * Waits for the leader's next applied entry, and returns whether it is an intent (the record that
   * precedes an at-most-once side effect) and not a step. Returns false if the run has already
   * ended, because its last steps were applied together.
   */
  private boolean awaitIntent(Session session, int step) {
    if (cluster.describe(id).summary().status() != RunStatus.RUNNING) {
      return false;
    }
    int leader = session.control().active();
    long applied = session.applied(leader);
    session.await("what comes after step " + step, () -> session.applied(leader) > applied);
    return session.steps(leader).size() == step;
  }

  /** Waits until the run has ended on every node. */
  private void finish(Session session, LaterRequests.Playback playback) {
    playback.await(() -> false);
    session.observeUpdates(() -> {});
    cluster.awaitEnd(id);
    cluster.heal();
    session.awaitExternalCalls();
    session.awaitCatchUp();
    session.awaitShadows();
  }

  private void verify(String when, RunDescription run, RunDescription baseline) {
    String expected = describeOutcome(baseline);
    String actual = describeOutcome(run);
    if (!expected.equals(actual)) {
      throw new AssertionError(
          failure(when, run) + "\nexpected: " + expected + "\nactual:   " + actual);
    }
    verify(when, run);
  }

  private void verify(String when, RunDescription run) {
    for (int node = 1; node <= cluster.nodes().size(); node++) {
      List<Checkpoint> other = cluster.describe(node, id).journal();
      if (!other.equals(run.journal())) {
        throw new AssertionError(
            failure(when, run) + "\nanother journal on n" + node + ": " + other);
      }
    }
    try {
      if (check != null) {
        check.accept(run);
      }
    } catch (RuntimeException | AssertionError checkFailure) {
      throw new AssertionError(failure(when, run) + "\n" + checkFailure.getMessage(), checkFailure);
    }
  }

  private String title(String when) {
    return "workflow " + type.name() + " misbehaves " + when;
  }

  private String failure(String when, RunDescription run) {
    StringBuilder text = new StringBuilder(title(when) + "\njournal of that run:");
    run.journal()
        .forEach(c ->
            text.append("\n  ")
                .append(c.position())
                .append(' ')
                .append(c.kind())
                .append(' ')
                .append(c.name())
                .append(' ')
                .append(c.value())
                .append(" (term ")
                .append(c.term())
                .append(')'));
    return text.toString();
  }

  private static String describeOutcome(RunDescription run) {
    return run.summary().status()
        + " "
        + (run.result() == null
            ? run.failureType() + ": " + run.failureMessage()
            : Objects.requireNonNull(run.result()));
  }
}
