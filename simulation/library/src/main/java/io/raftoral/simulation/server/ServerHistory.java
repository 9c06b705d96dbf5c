package io.raftoral.simulation.server;

import io.raftoral.server.RaftStateMachine;
import io.raftoral.simulation.linearizability.LinearizabilityChecker;
import io.raftoral.simulation.linearizability.Model;
import io.raftoral.simulation.linearizability.Model.Operation;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** The commands and reads that the clients of a {@link ServerSimulation} observed. */
public final class ServerHistory {
  private static final long BUDGET_STEPS = 2_000_000;

  private final Supplier<? extends RaftStateMachine> stateMachines;
  private final List<Operation<ServerStep, byte[]>> operations;
  private final long fingerprint;
  private final UnaryOperator<AssertionError> report;

  /** The time from which a failure's message counts, as its timeline does. */
  private final long startNanos;

  ServerHistory(
      Supplier<? extends RaftStateMachine> stateMachines,
      List<Operation<ServerStep, byte[]>> operations,
      long fingerprint) {
    this(stateMachines, operations, fingerprint, UnaryOperator.identity(), 0);
  }

  private ServerHistory(
      Supplier<? extends RaftStateMachine> stateMachines,
      List<Operation<ServerStep, byte[]>> operations,
      long fingerprint,
      UnaryOperator<AssertionError> report,
      long startNanos) {
    this.startNanos = startNanos;
    this.report = report;
    this.stateMachines = stateMachines;
    this.operations = List.copyOf(operations);
    this.fingerprint = fingerprint;
  }

  /** Returns a copy that passes a failed check through a function, which explains it. */
  ServerHistory reportingWith(UnaryOperator<AssertionError> explain, long startNanos) {
    return new ServerHistory(stateMachines, operations, fingerprint, explain, startNanos);
  }

  /**
   * Returns the operations in completion order. A command whose outcome is unknown has no output.
   * Commands that were not applied and reads that failed are omitted.
   */
  public List<Operation<ServerStep, byte[]>> operations() {
    return operations.stream()
        .filter(each -> !Arrays.equals(each.output(), StateMachineModel.QUERY_FAILED))
        .toList();
  }

  /** Returns a hash of all events in the run. It is equal for equal seeds and steps. */
  public long fingerprint() {
    return fingerprint;
  }

  /**
   * Checks that the cluster behaved like a single instance of the state machine that is never
   * restored from a snapshot. This finds faulty snapshots, nondeterministic commands and queries
   * that change the state. A query may throw only if it would throw on that instance too.
   *
   * @throws AssertionError with the operations that no order explains, or if the history is too
   *     complex to decide
   */
  public void assertLinearizable() {
    check(new StateMachineModel(stateMachines), operations);
  }

  /**
   * Checks the history against an independent specification, which also finds errors in the state
   * machine's own logic.
   */
  public <S> void assertLinearizable(Model<S, ServerStep, byte[]> model) {
    check(model, operations());
  }

  private <S> void check(
      Model<S, ServerStep, byte[]> model, List<Operation<ServerStep, byte[]>> operations) {
    List<Operation<ServerStep, byte[]>> sinceStart =
        operations.stream()
            .map(each ->
                new Operation<ServerStep, byte[]>(
                    each.process(),
                    each.input(),
                    each.output(),
                    each.callNanos() - startNanos,
                    each.returnNanos() - startNanos))
            .toList();
    LinearizabilityChecker.CheckResult result =
        new LinearizabilityChecker(BUDGET_STEPS).check(model, sinceStart);
    switch (result.verdict()) {
      case LINEARIZABLE -> {}
      case ILLEGAL ->
          throw report.apply(
              new AssertionError("the history is not linearizable: " + result.explained()));
      case UNKNOWN ->
          throw new AssertionError(
              "the history is too complex to check in "
                  + BUDGET_STEPS
                  + " steps; use fewer steps, or a Model with partitions");
    }
  }
}
