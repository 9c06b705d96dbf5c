package io.raftoral.cli.command;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RestartPlan;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options for an action's target run, caller identity and request ID. */
final class TargetRunOptions {
  @Option(
      names = "--run",
      paramLabel = "N",
      description =
          "Apply only if this run has not been superseded by a restart or a new start. describe and list show"
              + " run numbers (default: the current run).")
  private @Nullable Long number;

  @Option(
      names = "--by",
      paramLabel = "NAME",
      description = "The requester to record with the run (default: the operating system user).")
  private @Nullable String by;

  @Mixin private final RequestIdOption requestId = new RequestIdOption();

  /**
   * Returns a client that records the {@code --by} requester, and acts only on the run selected by
   * {@code --run}, if any.
   */
  RaftoralClient of(RaftoralClient client) {
    RaftoralClient acting = client.actingFor(by == null ? System.getProperty("user.name", "") : by);
    return number == null ? acting : acting.forRun(number);
  }

  /**
   * Selects the current run unless {@code --run} is given, so that all requests concern one run.
   */
  void pin(RaftoralClient client, String id) {
    if (number == null) {
      number = client.describe(id).summary().run();
    }
  }

  /** Returns the given request ID, or a new one. */
  String requestId() {
    return requestId.value();
  }

  /** Returns the restart plan of the selected run. */
  RestartPlan restartPlan(RaftoralClient client, String id) {
    return client.restartPlan(id, number == null ? 0 : number);
  }
}
