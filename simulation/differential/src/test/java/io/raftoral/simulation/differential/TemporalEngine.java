package io.raftoral.simulation.differential;

import io.temporal.activity.Activity;
import io.temporal.activity.DynamicActivity;
import io.temporal.api.enums.v1.WorkflowExecutionStatus;
import io.temporal.api.enums.v1.WorkflowIdConflictPolicy;
import io.temporal.client.UpdateOptions;
import io.temporal.client.WorkflowOptions;
import io.temporal.client.WorkflowStub;
import io.temporal.testing.TestWorkflowEnvironment;
import io.temporal.worker.Worker;
import io.temporal.worker.WorkerOptions;
import io.temporal.workflow.QueryMethod;
import io.temporal.workflow.SignalMethod;
import io.temporal.workflow.UpdateMethod;
import io.temporal.workflow.UpdateValidatorMethod;
import io.temporal.workflow.WorkflowInterface;
import io.temporal.workflow.WorkflowMethod;
import java.time.Duration;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;

/** Runs a scenario on Temporal's in-process test server, which skips time. */
final class TemporalEngine implements Engine {
  static final String TYPE = "ScenarioWorkflow";
  static final String SIGNAL = "handleSignal";
  private static final String UPDATE = "handleUpdate";
  private static final String QUEUE = "scenarios";
  private static final Duration TIME_SLICE = Duration.ofMinutes(10);

  /** Covers twelve hours, after which no scenario cancels anything. */
  private static final int MAX_TIME_SLICES = 72;

  /** The one workflow type. Temporal requires a public interface. */
  @WorkflowInterface
  public interface ScenarioWorkflow {
    @WorkflowMethod
    String run(String input);

    @SignalMethod
    void handleSignal(String name, String value);

    @UpdateMethod
    String handleUpdate(String name, String value);

    @UpdateValidatorMethod(updateName = UPDATE)
    void validateUpdate(String name, String value);

    @QueryMethod
    String state();
  }

  private final TestWorkflowEnvironment environment = TestWorkflowEnvironment.newInstance();

  TemporalEngine(Scenario scenario, ExternalService service) {
    // The default of one second reports deadlocks on a busy machine.
    Worker worker =
        environment.newWorker(
            QUEUE, WorkerOptions.newBuilder().setDefaultDeadlockDetectionTimeout(60_000).build());
    worker.registerWorkflowImplementationFactory(
        ScenarioWorkflow.class, () -> new TemporalFlow(scenario));
    DynamicActivity activity =
        arguments ->
            service.call(
                arguments.get(0, String.class),
                Activity.getExecutionContext().getInfo().getAttempt());
    worker.registerActivitiesImplementations(activity);
    environment.start();
  }

  private WorkflowStub newWorkflowStub(String id) {
    return environment
        .getWorkflowClient()
        .newUntypedWorkflowStub(
            TYPE,
            WorkflowOptions.newBuilder()
                .setWorkflowId(id)
                .setTaskQueue(QUEUE)
                .setWorkflowTaskTimeout(Duration.ofMinutes(1))
                .setWorkflowIdConflictPolicy(
                    WorkflowIdConflictPolicy.WORKFLOW_ID_CONFLICT_POLICY_USE_EXISTING)
                .build());
  }

  private WorkflowStub stub(String id) {
    return environment.getWorkflowClient().newUntypedWorkflowStub(id);
  }

  @Override
  public void start(String id) {
    newWorkflowStub(id).start("");
  }

  @Override
  public void signalWithStart(String name, String value) {
    newWorkflowStub(Scenario.MAIN)
        .signalWithStart(SIGNAL, new Object[] {name, value}, new Object[] {""});
  }

  @Override
  public String updateWithStart(String name, String value) {
    return newWorkflowStub(Scenario.MAIN)
        .executeUpdateWithStart(
            UpdateOptions.newBuilder(String.class).setUpdateName(UPDATE).build(),
            new Object[] {name, value},
            new Object[] {""});
  }

  @Override
  public void signal(String name, String value) {
    stub(Scenario.MAIN).signal(SIGNAL, name, value);
  }

  @Override
  public String update(String name, String value) {
    return stub(Scenario.MAIN).update(UPDATE, String.class, name, value);
  }

  @Override
  public String query() {
    return stub(Scenario.MAIN).query("state", String.class);
  }

  @Override
  public void cancel(String id) {
    stub(id).cancel();
  }

  @Override
  public void terminate(String id) {
    stub(id).terminate("by the client");
  }

  @Override
  public void advance(Duration duration) {
    // The server delivers cancellations between workflows on the common pool, and keeps skipping
    // time meanwhile. Short slices keep the targets' timers from overtaking them.
    Duration remainingTime = duration;
    for (int i = 0; i < MAX_TIME_SLICES && remainingTime.compareTo(TIME_SLICE) > 0; i++) {
      environment.sleep(TIME_SLICE);
      if (!ForkJoinPool.commonPool().awaitQuiescence(1, TimeUnit.MINUTES)) {
        throw new AssertionError("the test server did not become idle");
      }
      remainingTime = remainingTime.minus(TIME_SLICE);
    }
    environment.sleep(remainingTime);
  }

  @Override
  public String result(String id) {
    return stub(id).describe().getStatus()
            == WorkflowExecutionStatus.WORKFLOW_EXECUTION_STATUS_RUNNING
        ? "running"
        : stub(id).getResult(String.class);
  }

  @Override
  public String classify(RuntimeException thrown) {
    return TemporalFlow.classify(thrown);
  }

  @Override
  public void close() {
    environment.close();
  }
}
