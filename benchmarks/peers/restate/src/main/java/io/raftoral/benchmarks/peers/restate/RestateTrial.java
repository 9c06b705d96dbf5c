package io.raftoral.benchmarks.peers.restate;

import dev.restate.sdk.Context;
import dev.restate.sdk.HandlerRunner;
import dev.restate.sdk.endpoint.definition.HandlerDefinition;
import dev.restate.sdk.endpoint.definition.HandlerType;
import dev.restate.sdk.endpoint.definition.ServiceDefinition;
import dev.restate.sdk.endpoint.definition.ServiceType;
import dev.restate.serde.jackson.JacksonSerdeFactory;
import io.raftoral.benchmarks.compare.Trial;
import io.raftoral.benchmarks.compare.TrialPlan;
import io.raftoral.benchmarks.load.ClosedLoop;
import io.raftoral.benchmarks.load.SampleOrder;
import io.raftoral.benchmarks.load.SampleOrders;
import io.raftoral.benchmarks.load.Workload;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/**
 * Benchmarks workflow steps on a single-node Restate server, with a service in this JVM that uses
 * its Java SDK.
 */
public final class RestateTrial implements Workload {
  private static final String SERVICE = "Bench";
  private static final String HANDLER = "steps";

  private final int steps;
  private final RestateServer server;
  private final LongAdder completedSteps = new LongAdder();

  private RestateTrial(TrialPlan plan) throws Exception {
    steps = plan.steps();
    server = RestateServer.start(plan.directory());
    server.deploy(service(plan));
  }

  private ServiceDefinition service(TrialPlan plan) {
    JacksonSerdeFactory json = new JacksonSerdeFactory();
    SampleOrders values = new SampleOrders(plan.valueBytes());
    HandlerRunner<Integer, Integer> steps =
        HandlerRunner.of(
            (Context context, Integer count) -> {
              for (int i = 0; i < count; i++) {
                context.run(
                    "step",
                    SampleOrder.class,
                    () -> {
                      completedSteps.increment();
                      return values.next();
                    });
              }
              return count;
            },
            json,
            RestateServer.VIRTUAL_THREADS);
    return ServiceDefinition.of(
        SERVICE,
        ServiceType.SERVICE,
        List.of(
            HandlerDefinition.of(
                HANDLER,
                HandlerType.SHARED,
                json.create(Integer.class),
                json.create(Integer.class),
                steps)));
  }

  public static void main(String[] arguments) {
    Trial.main(arguments, RestateTrial::new);
  }

  @Override
  public ClosedLoop.Outcome run(int outstanding, double warmSeconds, double seconds)
      throws InterruptedException {
    String input = String.valueOf(steps);
    return new ClosedLoop(
            outstanding,
            (number, loop) -> loop.endsWith(number, server.call(SERVICE, HANDLER, input)))
        .counting(completedSteps::sum)
        .run(warmSeconds, seconds);
  }

  @Override
  public void close() {
    server.close();
  }
}
