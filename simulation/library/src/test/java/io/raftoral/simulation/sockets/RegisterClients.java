package io.raftoral.simulation.sockets;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.simulation.linearizability.LinearizabilityChecker;
import io.raftoral.simulation.linearizability.LinearizabilityChecker.CheckResult;
import io.raftoral.simulation.linearizability.LinearizabilityChecker.CheckResult.Verdict;
import io.raftoral.simulation.linearizability.Model.Operation;
import io.raftoral.simulation.linearizability.Register;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Concurrent clients that record a history of register operations. A register is a workflow:
 * updates write it and queries read it.
 */
final class RegisterClients implements AutoCloseable {
  private static final int REGISTERS = 3;
  private static final int THREADS = 4;
  private static final Duration TIMEOUT = Duration.ofMillis(1_500);

  /**
   * An update that adds {@code to} to the register if {@code expected} is null, and is otherwise a
   * compare-and-set from {@code expected} to {@code to}.
   */
  record Change(@Nullable Long expected, long to) {}

  /** The register's new value, and whether the update succeeded. */
  record ChangeResult(long value, boolean ok) {}

  static final WorkflowType<Integer, Integer> REGISTER =
      WorkflowType.of(
          "register",
          1,
          Integer.class,
          Integer.class,
          (context, input) -> {
            var value = context.replicated("value", Long.class, 0L);
            value.set(0L);
            context.<Change, ChangeResult>onUpdate(
                "change",
                Change.class,
                ChangeResult.class,
                change -> {
                  Long expected = change.expected();
                  boolean ok = expected == null || expected.equals(value.get());
                  if (ok) {
                    value.set(expected == null ? value.get() + change.to() : change.to());
                  }
                  return new ChangeResult(value.get(), ok);
                });
            return context.receive("stop", Integer.class);
          });

  private final ConcurrentLinkedQueue<Operation<Register.Input, Register.Output>> history =
      new ConcurrentLinkedQueue<>();

  /** After an unknown outcome, a client continues under a new process number. */
  private final AtomicInteger processes = new AtomicInteger();

  private final AtomicInteger successfulCalls = new AtomicInteger();
  private final List<Thread> threads = new ArrayList<>();
  private volatile boolean stopped;

  RegisterClients(ProxiedCluster cluster) {
    try (RaftoralClient client = cluster.client(ProxiedCluster.WAIT_TIMEOUT)) {
      for (int key = 0; key < REGISTERS; key++) {
        WorkflowHandle<Integer> register = client.start(REGISTER, "k" + key, key);
        await().ignoreExceptions().until(() -> register.query("value", Long.class) == 0);
      }
    }
    for (int thread = 0; thread < THREADS; thread++) {
      Random random = new Random(thread);
      threads.add(
          Thread.ofPlatform()
              .name("register-client-" + thread)
              .start(() -> {
                try (RaftoralClient client = cluster.client(TIMEOUT)) {
                  run(client, random);
                }
              }));
    }
  }

  private void run(RaftoralClient client, Random random) {
    int process = processes.incrementAndGet();
    while (!stopped) {
      int key = random.nextInt(REGISTERS);
      WorkflowHandle<Integer> register = client.handle("k" + key, Integer.class);
      Register.Input input =
          switch (random.nextInt(4)) {
            case 0 -> new Register.Input.Add(key, 1 + random.nextInt(9));
            case 1 -> new Register.Input.Cas(key, random.nextInt(40), random.nextInt(40));
            default -> new Register.Input.Read(key);
          };
      long callNs = System.nanoTime();
      try {
        Register.Output output =
            switch (input) {
              case Register.Input.Read _ ->
                  new Register.Output(register.query("value", Long.class), true);
              case Register.Input.Add add -> change(register, new Change(null, add.delta()));
              case Register.Input.Cas cas ->
                  change(register, new Change(cas.expected(), cas.value()));
              case Register.Input.Write _ ->
                  throw new IllegalStateException("unexpected operation");
            };
        history.add(new Operation<>(process, input, output, callNs, System.nanoTime()));
        successfulCalls.incrementAndGet();
      } catch (RefusedException notApplied) {
        // A call without any effect is left out of the history.
      } catch (RaftoralException unknown) {
        if (!(input instanceof Register.Input.Read)) {
          history.add(new Operation<>(process, input, null, callNs, 0));
          process = processes.incrementAndGet();
        }
      }
    }
  }

  private static Register.Output change(WorkflowHandle<Integer> register, Change change) {
    ChangeResult changeResult = register.update("change", ChangeResult.class, change);
    return new Register.Output(changeResult.value(), changeResult.ok());
  }

  /** Waits until this many more calls have succeeded. */
  void awaitProgress(int calls) {
    int from = successfulCalls.get();
    await("calls answered")
        .atMost(ProxiedCluster.WAIT_TIMEOUT)
        .until(() -> successfulCalls.get() >= from + calls);
  }

  /** Stops the clients, and checks that their history is linearizable. */
  void check() {
    close();
    List<Operation<Register.Input, Register.Output>> all = List.copyOf(history);
    CheckResult result = new LinearizabilityChecker().check(Register.MODEL, all);
    System.out.println(
        all.size()
            + " calls, "
            + all.stream().filter(Operation::pending).count()
            + " of unknown outcome: "
            + result.verdict()
            + " after "
            + result.steps()
            + " steps");
    assertThat(result.verdict())
        .as(String.valueOf(result.explained()))
        .isEqualTo(Verdict.LINEARIZABLE);
  }

  @Override
  public void close() {
    stopped = true;
    for (Thread thread : threads) {
      while (thread.isAlive()) {
        try {
          thread.join();
        } catch (InterruptedException e) {
          // Each client stops within its timeout, and must not outlive the test.
          throw new IllegalStateException("interrupted while " + thread + " still runs", e);
        }
      }
    }
  }
}
