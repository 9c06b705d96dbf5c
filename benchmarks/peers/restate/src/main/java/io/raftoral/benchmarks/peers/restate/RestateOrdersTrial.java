package io.raftoral.benchmarks.peers.restate;

import dev.restate.common.Slice;
import dev.restate.sdk.HandlerRunner;
import dev.restate.sdk.SharedWorkflowContext;
import dev.restate.sdk.WorkflowContext;
import dev.restate.sdk.common.RetryPolicy;
import dev.restate.sdk.common.StateKey;
import dev.restate.sdk.endpoint.definition.HandlerDefinition;
import dev.restate.sdk.endpoint.definition.HandlerType;
import dev.restate.sdk.endpoint.definition.ServiceDefinition;
import dev.restate.sdk.endpoint.definition.ServiceType;
import dev.restate.serde.Serde;
import dev.restate.serde.jackson.JacksonSerdeFactory;
import io.raftoral.benchmarks.compare.OrderLoad;
import io.raftoral.benchmarks.compare.Trial;
import io.raftoral.benchmarks.compare.TrialPlan;
import io.raftoral.benchmarks.load.SampleOrder;
import io.raftoral.benchmarks.load.Workload;
import java.time.Duration;
import java.util.List;

/** Benchmarks the order workflow as a Restate workflow, which keeps its status as state. */
public final class RestateOrdersTrial {
  private static final JacksonSerdeFactory JSON = new JacksonSerdeFactory();
  static final Serde<SampleOrder> ORDER = JSON.create(SampleOrder.class);
  private static final Serde<String> STRING = JSON.create(String.class);
  private static final StateKey<String> STATUS = StateKey.of("status", STRING);
  private static final RetryPolicy RETRY =
      RetryPolicy.exponential(Duration.ofSeconds(1), 2).setMaxAttempts(3);

  private RestateOrdersTrial() {}

  private static SampleOrder run(WorkflowContext context, SampleOrder order) {
    SampleOrder last = order;
    for (int step = 1; step <= 5; step++) {
      SampleOrder argument = last;
      last = context.run("process", ORDER, RETRY, () -> OrderLoad.process(argument));
      context.set(STATUS, "STEP_" + step);
    }
    return last;
  }

  private static String status(SharedWorkflowContext context, String initial) {
    return context.get(STATUS).orElse(initial);
  }

  static ServiceDefinition service() {
    var run = HandlerRunner.of(RestateOrdersTrial::run, JSON, RestateServer.VIRTUAL_THREADS);
    var status = HandlerRunner.of(RestateOrdersTrial::status, JSON, RestateServer.VIRTUAL_THREADS);
    return ServiceDefinition.of(
        "Order",
        ServiceType.WORKFLOW,
        List.of(
            HandlerDefinition.of("run", HandlerType.WORKFLOW, ORDER, ORDER, run),
            HandlerDefinition.of("status", HandlerType.SHARED, STRING, STRING, status)));
  }

  private static Workload start(TrialPlan plan) throws Exception {
    RestateServer server = RestateServer.start(plan.directory());
    server.deploy(service());
    return new OrderLoad(
        plan,
        (id, order) ->
            ORDER.deserialize(Slice.wrap(server.call("Order/" + id, "run", order.json()).join())),
        id ->
            STRING.deserialize(Slice.wrap(server.call("Order/" + id, "status", "\"NEW\"").join())),
        server::close);
  }

  public static void main(String[] arguments) {
    Trial.main(arguments, RestateOrdersTrial::start);
  }
}
