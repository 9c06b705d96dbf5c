package io.raftoral.simulation.junit;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowType;
import java.util.List;
import java.util.function.Consumer;

/**
 * A small workflow that exercises one feature, and its expected outcome under any failure. {@link
 * EveryFeatureTest} runs it with a fault at each step.
 *
 * @param result the run's result or failure message
 * @param effects the expected effect names, in order; repeats with the same key count once
 * @param once whether repeating any effect is an error
 * @param requests client requests, sent soon after the start and again after the fault
 * @param afterwards checks to run after the run has finished
 */
record Feature(
    WorkflowType<String, String> type,
    RunStatus status,
    String result,
    List<String> effects,
    boolean once,
    StartOptions options,
    Consumer<RaftoralClient> requests,
    Consumer<SimulatedCluster> afterwards) {
  /** The id of the run. */
  static final String ID = "w";

  static Feature of(
      String name, WorkflowCode<String, String> code, String result, String... effects) {
    return new Feature(
        WorkflowType.of(name.replace(' ', '-'), 1, String.class, String.class, code),
        RunStatus.COMPLETED,
        result,
        List.of(effects),
        false,
        StartOptions.DEFAULT,
        client -> {},
        cluster -> {});
  }

  Feature withStatus(RunStatus changed) {
    return new Feature(type, changed, result, effects, once, options, requests, afterwards);
  }

  Feature atMostOnce() {
    return new Feature(type, status, result, effects, true, options, requests, afterwards);
  }

  Feature with(StartOptions changed) {
    return new Feature(type, status, result, effects, once, changed, requests, afterwards);
  }

  Feature withRequests(Consumer<RaftoralClient> changed) {
    return new Feature(type, status, result, effects, once, options, changed, afterwards);
  }

  Feature withFinalCheck(Consumer<SimulatedCluster> changed) {
    return new Feature(type, status, result, effects, once, options, requests, changed);
  }

  @Override
  public String toString() {
    return type.name();
  }
}
