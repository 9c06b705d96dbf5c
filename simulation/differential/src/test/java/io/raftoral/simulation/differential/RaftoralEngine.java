package io.raftoral.simulation.differential;

import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;

/** Runs a scenario on three simulated nodes. */
final class RaftoralEngine implements Engine {
  private final Scenario scenario;
  private final ExternalService service;

  private final WorkflowType<String, String> type;

  private final WorkflowType<String, String> mainType;
  private final VirtualCluster cluster;
  private final RaftoralClient client;

  @SuppressWarnings("unchecked") // the annotated workflows take and return strings
  RaftoralEngine(Scenario scenario, ExternalService service) {
    this.scenario = scenario;
    this.service = service;
    type = WorkflowType.of("scenario", 1, String.class, String.class, this::run);

    SimulatedCluster.Builder builder = SimulatedCluster.of(3).register(type);
    Class<?> annotated = scenario.annotated();
    if (annotated == null) {
      mainType = type;
    } else {
      mainType = (WorkflowType<String, String>) WorkflowType.of(annotated, service);
      builder.register(mainType);
    }
    cluster = builder.open();
    cluster.allowHandlerFailures(Scenario.MAIN);
    client = cluster.client();
  }

  private String run(WorkflowContext context, String input) {
    return scenario
        .program(context.workflowId())
        .run(new RaftoralFlow(context, type, service), input);
  }

  private WorkflowHandle<String> main() {
    return client.handle(Scenario.MAIN, String.class);
  }

  @Override
  public void start(String id) {
    client.start(id.equals(Scenario.MAIN) ? mainType : type, id, "");
  }

  @Override
  public void signalWithStart(String name, String value) {
    client.start(mainType, Scenario.MAIN, "", StartOptions.DEFAULT.withSignal(name, value));
  }

  @Override
  public String updateWithStart(String name, String value) {
    return client.startAndUpdate(mainType, Scenario.MAIN, "", name, String.class, value);
  }

  @Override
  public void signal(String name, String value) {
    main().signal(name, value);
  }

  @Override
  public String update(String name, String value) {
    return main().update(name, String.class, value);
  }

  @Override
  public String query() {
    return main().query("state", String.class);
  }

  @Override
  public void cancel(String id) {
    client.cancel(id, "by the client");
  }

  @Override
  public void terminate(String id) {
    client.terminate(id, "by the client");
  }

  @Override
  public void advance(Duration duration) {
    cluster.advance(duration);
  }

  @Override
  public String result(String id) {
    return client.describe(id).summary().status().ended()
        ? client.handle(id, String.class).result()
        : "running";
  }

  @Override
  public String classify(RuntimeException thrown) {
    return RaftoralFlow.classify(thrown);
  }

  @Override
  public void close() {
    cluster.close();
  }
}
