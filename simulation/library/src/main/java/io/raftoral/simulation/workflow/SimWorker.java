package io.raftoral.simulation.workflow;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.proto.Roster;
import io.raftoral.simulation.world.World;
import io.raftoral.simulation.world.World.EventKind;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.internal.client.ClientCodec;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.task.TaskBoard;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.worker.WorkerRuntime;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A simulated worker process: the threads, clock and network under the production worker. Its
 * requests pass through the production codec to the {@link TaskBoard} of each node, which holds the
 * tasks that wait for workers.
 */
public final class SimWorker implements WorkerRuntime {
  private static final long NANOS_PER_MS = 1_000_000;
  private static final ThreadLocal<@Nullable EffectContext> TASK = new ThreadLocal<>();

  /** What a worker needs of the simulation around it. */
  public interface Environment {
    /** Returns the number of nodes. Node numbers start at 1. */
    int nodes();

    /** Runs an action on a node; later if the node is paused, and never if it is down. */
    void onNode(int node, Consumer<WorkflowEngine> action);

    /** Returns the delay of each copy of a message that arrives; none if it is lost. */
    List<Long> delaysNanos(SimWorker worker, int node);

    /** Called when a node receives a request. */
    default void onRequest(SimWorker worker, Request request) {}

    /** Passes a request to a node's task board. */
    default CompletableFuture<Answer> serve(int node, TaskBoard board, Request.OfWorker request) {
      return board.serve(request);
    }

    /** Called when a node sends a response. */
    default void onResponse(SimWorker worker, Request request, Answer answer) {}

    /** Lets time pass until the condition holds. The default is for callers that must not block. */
    default void await(BooleanSupplier condition) {}
  }

  private final World world;
  private final Environment environment;
  private final SimRuntime runtime;
  private boolean alive = true;
  private long pausedUntilNanos;

  /** Creates a process; {@code name} seeds its random numbers. */
  public SimWorker(World world, String name, Environment environment, EngineThreads.Kind threads) {
    this.world = world;
    this.environment = environment;
    runtime =
        new SimRuntime(
            new WorkerHost(),
            world.random(name + ".ids"),
            world.random(name + ".threads"),
            threads);
  }

  private final class WorkerHost implements SimRuntime.Host {
    @Override
    public World.Event after(long localNanos, EventKind kind, Runnable action) {
      return SimWorker.this.after(localNanos, kind, action);
    }

    @Override
    public long nowMs() {
      return SimWorker.this.nowMs();
    }

    @Override
    public long nanoTime() {
      return world.nowNanos();
    }

    @Override
    public long skippedNanos() {
      return 0;
    }

    @Override
    public boolean isOnOwnThread() {
      return world.isOnOwnThread();
    }

    @Override
    public void intruded() {
      world.intruded();
    }
  }

  private World.Event after(long delayNanos, EventKind kind, Runnable action) {
    return world.after(
        delayNanos,
        World.NOBODY,
        kind,
        () -> {
          if (alive && world.nowNanos() < pausedUntilNanos) {
            after(pausedUntilNanos - world.nowNanos(), kind, action);
          } else if (alive) {
            action.run();
          }
        });
  }

  /** Lets this worker's tasks call simulated services. */
  public void connectTo(ExternalCalls calls) {
    runtime.connectTo(calls);
  }

  /** Returns the runtime of this process's threads. */
  public SimRuntime runtime() {
    return runtime;
  }

  /** Kills the process. Its threads never run again. */
  public void kill() {
    alive = false;
  }

  /** Returns whether the process has neither been killed nor exited. */
  public boolean isAlive() {
    return alive;
  }

  /** Freezes the process. */
  public void pause(long nanos) {
    pausedUntilNanos = Math.max(pausedUntilNanos, world.nowNanos() + nanos);
  }

  /** Returns whether the process was frozen at any time since {@code nanos}. */
  public boolean wasPausedSince(long nanos) {
    return pausedUntilNanos >= nanos;
  }

  @Override
  public long nowMs() {
    return world.nowNanos() / NANOS_PER_MS;
  }

  @Override
  public long randomLong() {
    return runtime.randomLong();
  }

  @Override
  public void schedule(long delayMs, Runnable action) {
    after(delayMs * NANOS_PER_MS, EventKind.CLIENT, action);
  }

  @Override
  public Runnable spawn(Runnable task) {
    return runtime.spawn("task", () -> runtime.runApplicationCode(task))::interrupt;
  }

  @Override
  public void onTaskStarted(EffectContext task) {
    TASK.set(task);
  }

  /** Returns the task that the calling thread executes, or null. */
  public static @Nullable EffectContext currentTask() {
    return TASK.get();
  }

  @Override
  public void sleep(long durationMs) throws InterruptedException {
    runtime.sleep(durationMs * NANOS_PER_MS);
  }

  @Override
  public boolean isDisconnected() {
    return false;
  }

  @Override
  public void await(CompletableFuture<?> future) {
    environment.await(() -> future.isDone() || !alive);
  }

  @Override
  public void close() {
    alive = false;
  }

  /** Returns the members of a cluster whose nodes are named {@code n1}, {@code n2} and so on. */
  public static Answer.Members members(int nodes) {
    List<Roster.Node> all =
        IntStream.rangeClosed(1, nodes)
            .mapToObj(id -> new Roster.Node(id, "n" + id, "n" + id, Roster.Standing.VOTER))
            .toList();
    return new Answer.Members(new Roster(1, all), Map.of(), "");
  }

  @Override
  public CompletableFuture<Answer> send(String address, Request request, long timeoutMs) {
    if (!(request instanceof Request.OfWorker forNode)) {
      return CompletableFuture.completedFuture(members(environment.nodes()));
    }
    int node = Integer.parseInt(forNode.node().substring(1));
    CompletableFuture<Answer> response = new CompletableFuture<>();
    World.Event timeout =
        after(
            timeoutMs * NANOS_PER_MS,
            EventKind.CLIENT,
            () -> response.completeExceptionally(new IOException("timed out")));
    Futures.whenEnded(response, timeout::cancel);
    byte[] bytes = ClientCodec.encode(new ClientCodec.Call(request, false));
    for (long delayNanos : environment.delaysNanos(this, node)) {
      world.after(
          delayNanos,
          World.NOBODY,
          EventKind.DELIVER,
          () ->
              environment.onNode(node, engine -> serve(engine, node, bytes, timeoutMs, response)));
    }
    return response;
  }

  private void serve(
      WorkflowEngine engine,
      int node,
      byte[] bytes,
      long timeoutMs,
      CompletableFuture<Answer> response) {
    Request.OfWorker request = decodeRequest(bytes);
    environment.onRequest(this, request);
    CompletableFuture<Answer> boardResponse =
        environment.serve(node, engine.requests().tasks(), request);
    if (request instanceof Request.AwaitTasks && !boardResponse.isDone()) {
      Runnable expire =
          () -> environment.onNode(node, _ -> boardResponse.complete(new Answer.StillRunning()));
      World.Event deadline = world.later(timeoutMs * NANOS_PER_MS * 9 / 10, expire);
      Futures.whenEnded(boardResponse, deadline::cancel);
    }
    Futures.whenDone(
        boardResponse,
        answer -> {
          environment.onResponse(this, request, answer);
          byte[] reply = ClientCodec.encode(new ClientCodec.Reply(answer, ""));
          environment
              .delaysNanos(this, node)
              .forEach(delay ->
                  after(delay, EventKind.DELIVER, () -> response.complete(decodeAnswer(reply))));
        },
        response::completeExceptionally);
  }

  private static Request.OfWorker decodeRequest(byte[] bytes) {
    try {
      return (Request.OfWorker) ClientCodec.decodeCall(bytes).request();
    } catch (InvalidProtocolBufferException invalid) {
      throw new IllegalStateException("a worker sent an invalid request", invalid);
    }
  }

  private static Answer decodeAnswer(byte[] bytes) {
    try {
      return ClientCodec.decodeReply(bytes).answer();
    } catch (InvalidProtocolBufferException invalid) {
      throw new IllegalStateException("a node sent an invalid response", invalid);
    }
  }
}
