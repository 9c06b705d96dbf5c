package io.raftoral.spring.boot.test;

import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.ScheduleDescription;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.client.RequestRouter;
import io.raftoral.workflow.internal.node.AnnotatedSchedule;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;
import org.springframework.context.Lifecycle;

/** Makes a simulated cluster the application's cluster, in place of the test node, until closed. */
final class SimulatedApplication implements AutoCloseable {
  private static final String CLIENT = "raftoralClient";
  private static final String OUTBOX = "raftoralStarts";
  private static final String WORKER = "raftoralWorkerLifecycle";
  private static final Duration DECLARATION_TIMEOUT = Duration.ofSeconds(15);

  private final ApplicationContext beans;
  private final Deque<Runnable> undo = new ArrayDeque<>();

  private SimulatedApplication(ApplicationContext beans) {
    this.beans = beans;
  }

  /** Does nothing if the application already uses another simulated cluster. */
  static SimulatedApplication connect(
      ApplicationContext beans, List<WorkflowType<?, ?>> types, VirtualCluster cluster) {
    SimulatedApplication application = new SimulatedApplication(beans);
    try {
      application.connect(types, cluster);
    } catch (RuntimeException | Error failed) {
      application.close();
      throw failed;
    }
    return application;
  }

  private void connect(List<WorkflowType<?, ?>> types, VirtualCluster cluster) {
    RaftoralClient node = TestNodeCustomizer.clientOfTestNode(beans);
    List<RequestRouter> routers =
        Stream.of(node, beans.containsBean(CLIENT) ? beans.getBean(CLIENT) : null)
            .flatMap(each ->
                Stream.ofNullable(
                    each instanceof RaftoralClient client ? RequestRouter.of(client) : null))
            .toList();
    if (routers.stream().anyMatch(router -> router.simulation() != null)) {
      return;
    }
    // Their threads must not call the simulated cluster, which has its own worker.
    pause(WORKER);
    Lifecycle outbox = pause(OUTBOX);
    if (node != null) {
      awaitDeclarations(node, types);
      moveQueuesAndSchedules(node, cluster.reliableClient());
    }
    RequestRouter simulated = Objects.requireNonNull(RequestRouter.of(cluster.client()));
    routers.forEach(router -> undo.push(router.redirectTo(simulated)));
    if (outbox != null) {
      undo.push(outbox::stop);
      outbox.start();
    }
  }

  private @Nullable Lifecycle pause(String name) {
    if (beans.containsBean(name)
        && beans.getBean(name) instanceof Lifecycle bean
        && bean.isRunning()) {
      bean.stop();
      undo.push(bean::start);
      return bean;
    }
    return null;
  }

  /** The node declares schedules on a thread of its own, which must not reach the simulation. */
  private static void awaitDeclarations(RaftoralClient node, List<WorkflowType<?, ?>> types) {
    List<String> declared = AnnotatedSchedule.of(types).stream().map(each -> each.id()).toList();
    Deadline deadline = Deadline.after(DECLARATION_TIMEOUT);
    // An earlier test may have deleted a schedule, so the wait can time out.
    while (!deadline.isOver()
        && !node.schedules().list().stream()
            .map(each -> each.id())
            .toList()
            .containsAll(declared)) {
      LockSupport.parkNanos(10_000_000);
    }
  }

  private void moveQueuesAndSchedules(RaftoralClient node, RaftoralClient simulated) {
    node.queues().list().forEach(each -> simulated.queues().declare(each.name(), each.limits()));
    for (ScheduleDescription withoutInput : node.schedules().list()) {
      ScheduleDescription each = node.schedules().describe(withoutInput.id());
      simulated
          .schedules()
          .put(each.id(), each.timing(), each.type(), each.input(), each.options());
      if (each.paused()) {
        simulated.schedules().pause(each.id());
      } else {
        // It would run by the real clock, with the same beans and database.
        node.schedules().pause(each.id());
        undo.push(() -> node.schedules().resume(each.id()));
      }
    }
  }

  @Override
  public void close() {
    while (!undo.isEmpty()) {
      undo.pop().run();
    }
  }
}
