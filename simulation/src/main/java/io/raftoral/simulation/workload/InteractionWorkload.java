package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.linearizability.LinearizabilityChecker;
import io.raftoral.simulation.linearizability.LinearizabilityChecker.CheckResult;
import io.raftoral.simulation.linearizability.Model;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.workload.RandomWorkflows.WorkloadContext;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.read.QueryTask;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Result;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A workflow that implements a register and keeps continuing as new, and clients whose history must
 * be linearizable. A signal writes the register, an update swaps its value, and a query reads it.
 */
final class InteractionWorkload {
  /** The prefix of this workflow's input. The register's value follows. */
  static final String PROGRAM = "register=";

  private static final String ID = "register";
  private static final String STORED = "stored";

  /** This variable is only changed in place, so its queries replay the run. */
  private static final String REPLAYED = "replayed";

  /** An intermediate value, which no query may see. */
  private static final long TORN = -1;

  private static final int CLIENTS = 6;
  private static final int CALLS_PER_CLIENT = 20;
  private static final long ATTEMPT_NANOS = 500_000_000;
  private static final long BURST_NANOS = 1_500_000_000;
  private static final double POLL_NANOS = 1_000_000;

  private final World world;
  private final WorkflowCluster cluster;
  private final Marks marks;
  private final SimRandom random;
  private final LongSupplier readIndex;
  private final List<Model.Operation<Call, Long>> history = new ArrayList<>();
  private long lastValue;
  private int activeClients = CLIENTS;
  private boolean healed;
  private boolean finished;

  private enum Kind {
    WRITE,
    SWAP,
    READ_STORED,
    READ_REPLAYED
  }

  private record Call(Kind kind, long value) {}

  private static final class Specification implements Model<Long, Call, Long> {
    @Override
    public Long initial() {
      return 0L;
    }

    @Override
    public Optional<Long> step(Long state, Call call, Long output) {
      return call.kind == Kind.WRITE || output.equals(state)
          ? Optional.of(stepUnknown(state, call))
          : Optional.empty();
    }

    @Override
    public Long stepUnknown(Long state, Call call) {
      return call.kind == Kind.WRITE || call.kind == Kind.SWAP ? Long.valueOf(call.value) : state;
    }
  }

  /**
   * Starts the workflow and then its clients.
   *
   * @param readIndex the highest index that any node has applied. Queries wait for it instead of
   *     using Raft's read barrier, which other profiles check. This lets former owners answer
   *     queries too
   */
  InteractionWorkload(WorkloadContext shared, IntSupplier version, LongSupplier readIndex) {
    world = shared.world();
    cluster = shared.cluster();
    marks = shared.marks();
    random = world.random("interaction");
    this.readIndex = readIndex;
    byte[] input = bytes("\"" + PROGRAM + "0\"");
    retry(
        done ->
            send(
                new Request.Start(Program.TYPE, version.getAsInt(), ID, input),
                _ -> done.complete(0L)),
        _ -> IntStream.range(0, CLIENTS).forEach(client -> call(client, CALLS_PER_CLIENT)));
  }

  /** The workflow code. */
  static Long run(WorkflowContext context, String program) {
    long initial = Long.parseLong(program.substring(PROGRAM.length()));
    ReplicatedVar<Long> stored = context.replicated(STORED, Long.class, TORN);
    ReplicatedVar<long[]> replayed = context.replicated(REPLAYED, long[].class, new long[] {TORN});
    int[] writes = {0};
    boolean[] ended = {false};
    Function<Long, Long> swap =
        value -> {
          long before = replayed.get()[0];
          replayed.get()[0] = TORN;
          stored.set(TORN);
          stored.set(value);
          replayed.get()[0] = value;
          writes[0]++;
          return before;
        };
    var _ = swap.apply(initial);
    context.onSignal(
        Kind.WRITE.name(),
        Long.class,
        (Long value) -> {
          var _ = swap.apply(value);
        });
    context.onUpdate(Kind.SWAP.name(), Long.class, Long.class, (Long _) -> {}, swap);
    context.onSignal("end", Long.class, (Long _) -> ended[0] = true);
    if (initial % 4 == 1) {
      var _ =
          context.all(
              List.of(30, 200),
              ms -> {
                context.sleep(Duration.ofMillis(ms));
                return ms;
              });
    }
    context.await(() -> ended[0] || writes[0] > 1 + initial % 3 * 5);
    return ended[0] ? Long.valueOf(0) : context.<Long>continueAsNew(PROGRAM + replayed.get()[0]);
  }

  /** The clients make no further calls. */
  void heal() {
    healed = true;
  }

  /** Returns what is still open, or null. */
  @Nullable String waitsFor() {
    return finished
        ? null
        : "workflow "
            + ID
            + " has not finished, and "
            + activeClients
            + " of its clients await a response";
  }

  private void call(int client, int remainingCalls) {
    if (remainingCalls == 0 || healed) {
      if (--activeClients == 0) {
        finish();
      }
      return;
    }
    Call call =
        new Call(random.chance(0.35) ? Kind.WRITE : random.pick(Kind.values()), ++lastValue);
    long calledNanos = world.nowNanos();
    retry(
        done -> attempt(call, done),
        output -> {
          history.add(new Model.Operation<>(client, call, output, calledNanos, world.nowNanos()));
          // Clients resume together, so that messages queue up in the inbox.
          long pauseNanos = random.chance(0.2) ? BURST_NANOS - world.nowNanos() % BURST_NANOS : 1;
          world.later(pauseNanos, () -> call(client, remainingCalls - 1));
        });
  }

  private void attempt(Call call, CompletableFuture<Long> done) {
    String requestId = "r" + call.value;
    Request.Signal message =
        new Request.Signal(
            ID, requestId, call.kind.name(), bytes("" + call.value), call.kind == Kind.SWAP);
    switch (call.kind) {
      case WRITE -> send(message, _ -> done.complete(call.value));
      case SWAP ->
          send(
              message,
              engine -> {
                var _ =
                    engine
                        .waits()
                        .awaitUpdate(ID, requestId)
                        .thenAccept(result ->
                            done.complete(
                                result instanceof Result.Value value ? parse(value.json()) : TORN));
              });
      case READ_STORED, READ_REPLAYED -> {
        Request.Query query =
            new Request.Query(ID, call.kind == Kind.READ_STORED ? STORED : REPLAYED, bytes("null"));
        new QueryAttempt(
                query,
                1 + random.nextInt(cluster.nodes()),
                done,
                answer -> {
                  marks.hit(Marks.Mark.QUERY_ANSWERED);
                  done.complete(
                      answer instanceof Answer.Answered answered ? parse(answered.json()) : TORN);
                })
            .poll();
      }
    }
  }

  /** Sends a command to all nodes, of which only the owner accepts it. */
  private void send(Request.Command command, Consumer<WorkflowEngine> accepted) {
    cluster.onEachNode((node, engine) -> {
      var _ =
          engine
              .requests()
              .execute(command)
              .thenRun(() -> after(1, () -> cluster.onNode(node, accepted)));
    });
  }

  /** Repeats an attempt until one completes its future in time. */
  private void retry(Consumer<CompletableFuture<Long>> attempt, Consumer<Long> then) {
    CompletableFuture<Long> done = new CompletableFuture<>();
    var _ = done.thenAccept(output -> after(1, () -> then.accept(output)));
    after(1, () -> attempt.accept(done));
    world.later(
        ATTEMPT_NANOS,
        () -> {
          if (done.cancel(false)) {
            retry(attempt, then);
          }
        });
  }

  /** Drives a {@link QueryTask} on one node, as its request threads would. */
  private final class QueryAttempt {
    private final Request.Query query;
    private final int node;
    private final CompletableFuture<?> call;
    private final Consumer<Answer> respond;
    private final long barrier = readIndex.getAsLong();
    private @Nullable WorkflowEngine process;
    private @Nullable QueryTask task;
    private boolean askedOwner;
    private int polls;

    QueryAttempt(
        Request.Query query, int node, CompletableFuture<?> call, Consumer<Answer> respond) {
      this.query = query;
      this.node = node;
      this.call = call;
      this.respond = respond;
    }

    void poll() {
      after(1 + POLL_NANOS * polls++, () -> cluster.onNode(node, this::step));
    }

    private void step(WorkflowEngine engine) {
      if (process == null) {
        process = engine;
        task = engine.views().beginQuery(query);
      } else if (process != engine) {
        return;
      }
      QueryTask current = Objects.requireNonNull(task);
      if (call.isDone()) {
        current.close();
      } else if (engine.status().appliedIndex() < barrier || !tryFinish(current)) {
        poll();
      }
    }

    private boolean tryFinish(QueryTask current) {
      try {
        QueryTask.Step step = current.advance();
        if (step == QueryTask.Step.READY) {
          respond.accept(current.execute());
        } else if (step == QueryTask.Step.ASK_OWNER && query.isSettle()) {
          return true;
        } else if (step == QueryTask.Step.ASK_OWNER && !askedOwner) {
          askedOwner = true;
          for (int other = 1; other <= cluster.nodes(); other++) {
            new QueryAttempt(Request.Query.settle(ID), other, call, current::onOwnerResponse)
                .poll();
          }
        }
        return step == QueryTask.Step.READY;
      } catch (RefusedException refused) {
        if (refused.code() != RefusedException.Code.UNAVAILABLE) {
          cluster.violated(
              Invariant.I8_LINEARIZABLE,
              node,
              "a result of query " + query.name(),
              "" + refused.getMessage());
        }
        return true;
      }
    }
  }

  private void finish() {
    CheckResult result = new LinearizabilityChecker().check(new Specification(), history);
    if (result.verdict() != CheckResult.Verdict.LINEARIZABLE) {
      cluster.violated(
          Invariant.I8_LINEARIZABLE,
          0,
          "the signals, updates and queries of workflow " + ID + " to be linearizable",
          result.verdict() + ": " + result.explained());
    }
    retry(
        done ->
            send(
                new Request.Signal(ID, "end", "end", bytes("0"), false),
                engine -> {
                  var _ =
                      engine
                          .waits()
                          .awaitEnd(ID, Request.AwaitEnd.ANY)
                          .thenRun(() -> done.complete(0L));
                }),
        _ -> finished = true);
  }

  private void after(double meanNanos, Runnable action) {
    world.later(1 + random.exponential(meanNanos), action);
  }

  private static long parse(byte[] json) {
    return Long.parseLong(new String(json, StandardCharsets.UTF_8).replaceAll("[\\[\\]]", ""));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
