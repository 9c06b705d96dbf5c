package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.raft.driver.Group.ReadListener;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.storage.memory.MemoryStateStore;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.read.RunEnd;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.runtime.VirtualThreadRuntime;
import io.raftoral.workflow.internal.engine.state.codec.CommandCodec;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Request;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests two engines on real virtual threads, with leader changes at arbitrary times. One thread
 * appends, commits and applies entries for both.
 */
class VirtualThreadsTest {
  private static final int RUNS = 200;
  private static final int ASSIGNMENTS = 50;
  private static final long MAX_WAIT_SECONDS = 60;

  private final Map<String, AtomicInteger> atMostOnceCalls = new ConcurrentHashMap<>();
  private final FakeDriver driver = new FakeDriver();

  private final WorkflowType<Integer, Long> type =
      WorkflowType.of(
          "adder",
          1,
          Integer.class,
          Long.class,
          (context, start) -> {
            ReplicatedVar<Long> sum = context.replicated("sum", Long.class, (long) start);
            if (start % 2 == 1) {
              // With a handler, effects run on separate threads, concurrently with it.
              ReplicatedVar<Integer> heard = context.replicated("heard", Integer.class, 0);
              context.<Integer>onSignal(
                  "tell", Integer.class, more -> heard.update(before -> before + more));
            }
            for (int i = 0; i < ASSIGNMENTS; i++) {
              sum.update(value -> value + 1);
              if (i % 20 == 10) {
                sum.set(
                    sum.get()
                        + context
                            .sideEffect("alo", Long.class, effect -> 1L)
                            .withTimeout(Duration.ofMinutes(10))
                            .call());
              }
              if (i == 30) {
                try {
                  sum.set(
                      sum.get()
                          + context
                              .sideEffect(
                                  "amo",
                                  Long.class,
                                  effect -> {
                                    atMostOnceCalls
                                        .computeIfAbsent(
                                            effect.idempotencyKey(), key -> new AtomicInteger())
                                        .incrementAndGet();
                                    return 1L;
                                  })
                              .withTimeout(Duration.ofMinutes(10))
                              .withDelivery(Delivery.AT_MOST_ONCE)
                              .call());
                } catch (OutcomeUnknownException unknown) {
                  sum.set(sum.get() + 1);
                }
                context.sleep(Duration.ofMillis(1));
              }
            }
            return sum.get();
          });

  @AfterEach
  void stop() {
    driver.close();
  }

  @Test
  void workflowsOnRealThreadsSurviveLeaderChanges() throws Exception {
    driver.open(2, type, runtime -> runtime);
    driver.elect(0);
    List<CompletableFuture<RunEnd>> ends = new ArrayList<>();
    List<CompletableFuture<RunEnd>> otherEnds = new ArrayList<>();
    for (int i = 0; i < RUNS; i++) {
      int run = i;
      start(run);
      ends.add(driver.engines.get(0).waits().awaitEnd("run-" + run));
      otherEnds.add(driver.engines.get(1).waits().awaitEnd("run-" + run));
      if (i % 20 == 19) {
        driver.elect(i / 20 % 2);
      }
      // It does not matter whether the run is still open or a leader exists.
      byte[] one = "1".getBytes(StandardCharsets.UTF_8);
      var _ =
          driver
              .engines
              .get(i / 20 % 2)
              .requests()
              .execute(
                  new Request.Signal("run-" + (i - i % 2 + 1), "tell " + i, "tell", one, false));
    }

    // The sum grows by one for each assignment, and for each of the three effects.
    long expected = ASSIGNMENTS + 3;
    for (int i = 0; i < RUNS; i++) {
      RunEnd end = ends.get(i).get(MAX_WAIT_SECONDS, TimeUnit.SECONDS);
      assertThat(end.result()).as("run %s: %s", i, end).isEqualTo(String.valueOf(i + expected));
      assertThat(otherEnds.get(i).get(MAX_WAIT_SECONDS, TimeUnit.SECONDS)).isEqualTo(end);
    }
    assertThat(atMostOnceCalls.values()).allMatch(times -> times.get() <= 1);
    assertThat(driver.failures).isEmpty();
    CompletableFuture<Boolean> equal = new CompletableFuture<>();
    driver.tasks.add(() ->
        equal.complete(
            driver.engines.get(0).stateDigest().equals(driver.engines.get(1).stateDigest())
                && driver.engines.get(0).status().blockedRuns() == 0
                && driver.engines.get(1).status().blockedRuns() == 0));
    assertThat(equal.get(MAX_WAIT_SECONDS, TimeUnit.SECONDS)).isTrue();
  }

  /** Increments a plain counter in branches and handlers, and assigns a hash of their order. */
  private static Long takeTurns(WorkflowContext context, Integer start) {
    ReplicatedVar<Long> order = context.replicated("order", Long.class, 0L);
    long[] count = {0};
    IntConsumer step =
        id -> {
          context
              .sideEffect("step", Integer.class, _ -> id)
              .withTimeout(Duration.ofMinutes(10))
              .call();
          order.update(hash -> 31 * hash + id);
        };
    context.<Integer>onSignal("tell", Integer.class, step::accept);
    context.all(
        IntStream.range(0, 20).boxed().toList(),
        6,
        item -> {
          step.accept(item);
          context.race(
              List.<Callable<Boolean>>of(
                  () -> context.await(() -> count[0] % 3 == 0, Duration.ofMillis(1)),
                  () -> {
                    step.accept(-item);
                    return true;
                  }));
          context.await(() -> count[0] >= item - 2);
          return count[0]++;
        });
    return start + count[0];
  }

  @Test
  @Tag("long")
  void branchesOnRealThreadsSurviveLeaderChanges() throws Exception {
    driver.open(
        2,
        WorkflowType.of("adder", 1, Integer.class, Long.class, VirtualThreadsTest::takeTurns),
        runtime -> runtime);

    driver.elect(0);
    int runs = 60;
    for (int run = 0; run < runs; run++) {
      start(run);
      var _ =
          driver
              .engines
              .get(driver.leader)
              .requests()
              .execute(
                  new Request.Signal(
                      "run-" + run, "tell", "tell", "7".getBytes(StandardCharsets.UTF_8), false));
      if (run % 10 == 9) {
        driver.elect(run / 10 % 2);
      }
    }
    for (WorkflowEngine engine : driver.engines) {
      for (int run = 0; run < runs; run++) {
        RunEnd end = engine.waits().awaitEnd("run-" + run).get(MAX_WAIT_SECONDS, TimeUnit.SECONDS);
        assertThat(end.result()).as("%s", end).isEqualTo(String.valueOf(run + 20));
      }
    }
    assertThat(driver.failures).isEmpty();
  }

  @Test
  void aTimerThatFiresImmediatelyWakesItsThread() throws Exception {
    WorkflowType<Integer, String> sleeper =
        WorkflowType.of(
            "sleeper",
            1,
            Integer.class,
            String.class,
            (context, ms) -> {
              context.sleep(Duration.ofMillis(ms));
              return "awake";
            });
    driver.open(1, sleeper, ImmediateTimers::new);
    driver.elect(0);
    while (!driver.engines.get(0).status().active()) {
      Thread.onSpinWait();
    }

    driver
        .engines
        .get(0)
        .requests()
        .execute(new Request.Start("sleeper", 0, "early", "50".getBytes(StandardCharsets.UTF_8)))
        .get(MAX_WAIT_SECONDS, TimeUnit.SECONDS);

    RunEnd end =
        driver.engines.get(0).waits().awaitEnd("early").get(MAX_WAIT_SECONDS, TimeUnit.SECONDS);
    assertThat(end.result()).isEqualTo("\"awake\"");
    assertThat(driver.failures).isEmpty();
  }

  /**
   * Fires a workflow thread's timers before {@code schedule} returns, as can happen on a busy
   * machine.
   */
  private record ImmediateTimers(EngineRuntime runtime) implements EngineRuntime {
    @Override
    public Cancellable schedule(long delayMs, Runnable task) {
      if (Thread.currentThread().isVirtual()) {
        task.run();
        return () -> {};
      }
      return runtime.schedule(delayMs, task);
    }

    @Override
    public long nowMs() {
      return runtime.nowMs();
    }

    @Override
    public long nanoTime() {
      return runtime.nanoTime();
    }

    @Override
    public long randomLong() {
      return runtime.randomLong();
    }

    @Override
    public EngineThread spawn(String name, Runnable body) {
      return runtime.spawn(name, body);
    }

    @Override
    public void park() {
      runtime.park();
    }

    @Override
    public void runInBackground(Runnable task) {
      runtime.runInBackground(task);
    }
  }

  /** Retries a start on the current leader until it is accepted, as a client would. */
  private void start(int run) throws Exception {
    while (true) {
      CompletableFuture<Answer> started =
          driver
              .engines
              .get(driver.leader)
              .requests()
              .execute(
                  new Request.Start(
                      "adder",
                      0,
                      "run-" + run,
                      String.valueOf(run).getBytes(StandardCharsets.UTF_8)));
      try {
        started.get(MAX_WAIT_SECONDS, TimeUnit.SECONDS);
        return;
      } catch (java.util.concurrent.ExecutionException refused) {
        assertThat(refused).hasCauseInstanceOf(io.raftoral.workflow.RefusedException.class);
        Thread.onSpinWait();
      }
    }
  }

  /** A single-threaded stand-in for the Raft driver, without disk or network. */
  private static final class FakeDriver implements AutoCloseable {
    private final LinkedBlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
    private final List<WorkflowEngine> engines = new ArrayList<>();
    private final List<VirtualThreadRuntime> runtimes = new ArrayList<>();
    private final ConcurrentLinkedQueue<Throwable> failures = new ConcurrentLinkedQueue<>();
    private final AtomicLong term = new AtomicLong();
    private final Thread thread = Thread.ofPlatform().daemon().name("pipe").unstarted(this::loop);
    private volatile int leader;
    private volatile boolean closed;
    private long index;

    void open(int size, WorkflowType<?, ?> type, UnaryOperator<EngineRuntime> runtimeDecorator) {
      for (int i = 0; i < size; i++) {
        VirtualThreadRuntime runtime = new VirtualThreadRuntime("n" + i);
        runtimes.add(runtime);
        WorkflowEngine engine =
            new WorkflowEngine(
                EngineConfig.of("test", "n" + i, 1),
                List.of(type),
                new MemoryStateStore(new MemoryDisk()),
                runtimeDecorator.apply(runtime),
                new NodeListener() {
                  @Override
                  public void runBlocked(String node, String workflowId, RunProblem problem) {
                    failures.add(new AssertionError(problem.message()));
                  }
                });
        engines.add(engine);
        engine.bind(new FakeGroup(i));
      }
      List<Long> voters = LongStream.rangeClosed(1, size).boxed().toList();
      thread.start();
      tasks.add(
          () -> applyAll(new Committed.Configuration(++index, 0, ConfState.ofVoters(voters))));
      tasks.add(this::announce);
    }

    void elect(int newLeader) {
      tasks.add(() -> {
        long now = term.incrementAndGet();
        leader = newLeader;
        for (int i = 0; i < engines.size(); i++) {
          engines.get(i).roleChanged(new RoleChange(now, newLeader + 1L, i == newLeader));
        }
        applyAll(new Committed.Commands(++index, now, List.of()));
      });
    }

    /** Announces the types of all engines, and raises the format. */
    private void announce() {
      List<byte[]> commands = new ArrayList<>();
      for (int i = 0; i < engines.size(); i++) {
        Command.NodeTypes node =
            new Command.NodeTypes(i + 1L, "n" + i, engines.get(i).views().announcedTypes());
        commands.add(CommandCodec.encode(new Command.Announce(0, node, "announce " + i)));
      }
      commands.add(CommandCodec.encode(new Command.RaiseFormat(0, Format.NEWEST, "id")));
      applyAll(new Committed.Commands(++index, 0, commands));
    }

    private void applyAll(Committed entry) {
      engines.forEach(engine -> engine.apply(List.of(entry)));
    }

    private void loop() {
      while (!closed) {
        try {
          Runnable task = tasks.poll(100, TimeUnit.MILLISECONDS);
          if (task != null) {
            task.run();
          }
        } catch (InterruptedException stopped) {
          return;
        } catch (Throwable failed) {
          failures.add(failed);
        }
      }
    }

    @Override
    public void close() {
      closed = true;
      engines.forEach(WorkflowEngine::close);
      runtimes.forEach(VirtualThreadRuntime::close);
    }

    private final class FakeGroup implements Group {
      private final int node;

      FakeGroup(int node) {
        this.node = node;
      }

      @Override
      public long id() {
        return 1;
      }

      @Override
      public void propose(List<byte[]> commands, long inTerm, ProposalListener listener) {
        commands.forEach(command -> propose(command, listener));
      }

      @Override
      public void propose(byte[] command, ProposalListener listener) {
        tasks.add(() -> {
          if (leader != node) {
            listener.refused(ProposalResult.Reason.NOT_LEADER, leader + 1L);
            return;
          }
          long now = term.get();
          listener.appended(now, ++index);
          applyAll(new Committed.Commands(index, now, List.of(command)));
        });
      }

      @Override
      public void proposeChange(ConfChange change, ProposalListener listener) {}

      @Override
      public void read(ReadListener listener) {}

      @Override
      public void confirmLeadership(long ofTerm, ReadListener listener) {}

      @Override
      public void transferLeadership(long to, long inTerm) {}

      @Override
      public long leaseUntilNanos(long ofTerm) {
        return leader == node ? Long.MAX_VALUE : Long.MIN_VALUE;
      }

      @Override
      public void status(Consumer<Status> consumer) {}
    }
  }
}
