package io.raftoral.examples.manual;

import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The examples of docs/workers.md. */
interface WorkersPage {
  record Order(String id) {}

  record Pdf(String name) {}

  interface Renderer {
    Pdf render(Order order, String key);
  }

  static final TaskType<Order, Pdf> RENDER =
      TaskType.of("render", Order.class, Pdf.class).withTimeout(Duration.ofMinutes(2));

  @DistributedWorkflow
  class Invoice {
    public Pdf run(Order order) {
      Pdf pdf = Workflow.task(RENDER, order).call();
      return pdf;
    }
  }

  default void startWorker(Renderer renderer) {
    RaftoralClient client =
        RaftoralClient.connect(List.of("localhost:7101"), Duration.ofSeconds(30));
    Worker worker =
        client
            .worker()
            .handle(RENDER, (order, effect) -> renderer.render(order, effect.idempotencyKey()))
            .concurrency(8)
            .start();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> worker.close(Duration.ofSeconds(25))));
  }

  class Simulation {
    @RegisterExtension
    final SimulatedCluster cluster =
        SimulatedCluster.of(3)
            .register(Invoice.class)
            .worker(worker -> worker.handle(RENDER, (order, effect) -> new Pdf(order.id())))
            .build();
  }
}
