package io.raftoral.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.TaskStatus;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

@Timeout(120)
class TaskHandlerTest {
  record Item(String name, int cents) {}

  private static final TaskType<List<Item>, Integer> TOTAL =
      TaskType.of("total", new TypeRef<List<Item>>() {}, new TypeRef<Integer>() {})
          .withTimeout(Duration.ofDays(1))
          .withRetry(RetryPolicy.NONE);

  private static final WorkflowType<String, String> ORDER =
      WorkflowType.of(
          "order",
          1,
          String.class,
          String.class,
          (context, name) -> {
            int total = context.task(TOTAL, List.of(new Item(name, 40), new Item(name, 2))).call();
            context.task(task("notify", Void.class), name).call();
            try {
              return context.task(task("print", String.class), name).call();
            } catch (SideEffectFailedException failed) {
              return total + " " + failed.failureType();
            }
          });

  private static final WorkflowType<String, String> SLOW =
      WorkflowType.of(
          "slow",
          1,
          String.class,
          String.class,
          (context, name) -> context.task(task("slow", String.class), name).call());

  @TempDir private Path directory;

  private static <O> TaskType<String, O> task(String name, Class<O> result) {
    return TaskType.of(name, String.class, result)
        .withTimeout(Duration.ofDays(1))
        .withRetry(RetryPolicy.NONE);
  }

  /** The input type is known only through the subclass. */
  abstract static class Summing<T> {
    @TaskHandler("total")
    public int total(List<T> items) {
      return items.stream().mapToInt(this::cents).sum();
    }

    abstract int cents(T item);
  }

  static class Handlers extends Summing<Item> {
    final List<String> notified = new CopyOnWriteArrayList<>();

    @Override
    int cents(Item item) {
      return item.cents();
    }

    @TaskHandler("notify")
    public void send(EffectContext effect, String name) {
      notified.add(effect.workflowId() + " " + name);
    }

    @TaskHandler("print")
    public String print() throws IOException {
      throw new IOException("out of paper");
    }
  }

  static class SlowHandler implements DisposableBean {
    final CountDownLatch started = new CountDownLatch(1);
    final CountDownLatch mayFinish = new CountDownLatch(1);
    final List<String> events = new CopyOnWriteArrayList<>();

    @TaskHandler("slow")
    String slow(String name) throws InterruptedException {
      started.countDown();
      try {
        mayFinish.await();
      } catch (InterruptedException interrupted) {
        events.add("interrupted");
        throw interrupted;
      }
      events.add("finished");
      return name;
    }

    @Override
    public void destroy() {
      events.add("destroyed");
    }
  }

  private static ApplicationContextRunner application() {
    return new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(RaftoralAutoConfiguration.class, SslAutoConfiguration.class))
        .withPropertyValues("spring.application.name=shop");
  }

  private ApplicationContextRunner nodeMode() {
    return application()
        .withPropertyValues(
            "raftoral.node=n1", "raftoral.peers.n1=127.0.0.1:0", "raftoral.data-dir=" + directory)
        .withBean("order", WorkflowType.class, () -> ORDER);
  }

  private static ApplicationContextRunner clientMode(RaftoralNode node) {
    return application()
        .withPropertyValues("raftoral.mode=client", "raftoral.client.addresses=" + node.address());
  }

  private RaftoralNode startNode() {
    return Raftoral.node("n1")
        .cluster("shop")
        .listen("127.0.0.1:0")
        .peers("n1=127.0.0.1:0")
        .dataDir(directory)
        .register(ORDER)
        .register(SLOW)
        .start();
  }

  @Test
  void aNodeExecutesHandlersThroughTheirProxy() {
    Handlers target = new Handlers();
    List<String> intercepted = new CopyOnWriteArrayList<>();
    ProxyFactory proxy = new ProxyFactory(target);
    proxy.addAdvice(
        (MethodInterceptor)
            call -> {
              intercepted.add(call.getMethod().getName());
              return call.proceed();
            });
    nodeMode()
        .withBean(Handlers.class, () -> (Handlers) proxy.getProxy())
        .withPropertyValues("raftoral.worker.name=w1")
        .run(context -> {
          RaftoralClient client = context.getBean(RaftoralClient.class);
          assertThat(client.start(ORDER, "o-1", "pen").result())
              .isEqualTo("42 java.io.IOException");
          assertThat(target.notified).containsExactly("o-1 pen");
          assertThat(intercepted).containsSubsequence("total", "send", "print");
          assertThat(client.tasks().status().workers())
              .extracting(TaskStatus.ConnectedWorker::name)
              .containsExactly("w1");
          assertThat(SettingChecks.of(context.getEnvironment()))
              .noneMatch(warning -> warning.contains("raftoral.worker"));
        });
  }

  @Test
  void aClientExecutesLazyHandlersUnlessItsWorkerIsDisabled() {
    try (RaftoralNode node = startNode()) {
      var run = node.client().start(ORDER, "o-1", "pen");
      ApplicationContextRunner client =
          clientMode(node).withBean(Handlers.class, Handlers::new, bean -> bean.setLazyInit(true));
      client
          .withPropertyValues("raftoral.worker.enabled=false")
          .run(context -> assertThat(context.getBean(WorkerLifecycle.class).isRunning()).isFalse());
      clientMode(node)
          .run(context -> assertThat(context.getBean(WorkerLifecycle.class).isRunning()).isFalse());
      client.run(context -> assertThat(run.result()).isEqualTo("42 java.io.IOException"));
    }
  }

  @Test
  void shutdownDeliversTheResultOfARunningTaskBeforeBeansAreDestroyed() {
    SlowHandler handler = new SlowHandler();
    try (RaftoralNode node = startNode()) {
      var run = node.client().start(SLOW, "s-1", "done");
      clientMode(node)
          .withBean(SlowHandler.class, () -> handler)
          .run(context -> {
            handler.started.await();
            Thread closing = Thread.ofPlatform().start(context::close);
            await().until(() -> closing.getState() == Thread.State.WAITING);
            handler.mayFinish.countDown();
            closing.join();
          });
      assertThat(handler.events).containsExactly("finished", "destroyed");
      assertThat(run.result()).isEqualTo("done");
    }
  }

  @Test
  void shutdownInterruptsATaskThatExceedsTheTimeout() {
    SlowHandler handler = new SlowHandler();
    nodeMode()
        .withBean("slow", WorkflowType.class, () -> SLOW)
        .withBean(SlowHandler.class, () -> handler)
        .withPropertyValues("raftoral.worker.shutdown-timeout=10ms")
        .run(context -> {
          context.getBean(RaftoralClient.class).start(SLOW, "s-1", "never");
          handler.started.await();
        });
    assertThat(handler.events).containsExactly("interrupted", "destroyed");
  }

  static class TwoInputs {
    @TaskHandler("a")
    void handle(String one, String other) {}
  }

  static class Asynchronous {
    @TaskHandler("a")
    CompletableFuture<String> handle() {
      return new CompletableFuture<>();
    }
  }

  static class BadName {
    @TaskHandler("a b")
    void handle() {}
  }

  static class SecondPrinter {
    @TaskHandler("print")
    void handle() {}
  }

  @Test
  void anInvalidHandlerOrPropertyStopsTheApplicationAndIsNamed() {
    try (RaftoralNode node = startNode()) {
      ApplicationContextRunner valid = clientMode(node).withBean(Handlers.class, Handlers::new);
      assertFails(valid.withBean(TwoInputs.class), "TwoInputs.handle has 2 input parameters");
      assertFails(
          valid.withBean(Asynchronous.class), "Asynchronous.handle returns CompletableFuture");
      assertFails(valid.withBean(BadName.class), "BadName.handle: ");
      assertFails(valid.withBean(SecondPrinter.class), "task print has two handlers");
      assertFails(
          valid.withPropertyValues("raftoral.worker.concurrency=0"),
          "raftoral.worker.concurrency: ");
      assertFails(
          valid.withPropertyValues("raftoral.worker.lease=10ms"), "raftoral.worker.lease: ");
      assertFails(valid.withPropertyValues("raftoral.worker.lease=10"), "has no unit");
    }
  }

  private static void assertFails(ApplicationContextRunner application, String message) {
    application.run(
        context -> assertThat(context).getFailure().cause().hasMessageContaining(message));
  }
}
