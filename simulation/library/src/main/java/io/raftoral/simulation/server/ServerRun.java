package io.raftoral.simulation.server;

import io.raftoral.server.CommandContext;
import io.raftoral.server.NotAppliedException;
import io.raftoral.server.NotAppliedException.Reason;
import io.raftoral.server.RaftStateMachine;
import io.raftoral.server.ServerReplica;
import io.raftoral.simulation.faults.FaultTimeline;
import io.raftoral.simulation.faults.FaultTimeline.EventType;
import io.raftoral.simulation.linearizability.Model.Operation;
import io.raftoral.simulation.world.World;
import io.raftoral.simulation.world.World.EventKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One execution of a {@link ServerSimulation}: interprets the steps and records the history. */
final class ServerRun {
  /** More concurrent requests make the linearizability check exponentially slower. */
  private static final int CLIENTS = 4;

  /** Enough for a request to complete on a healthy cluster. */
  private static final long STEP_NANOS = 20_000_000;

  private static final long OVERLAP_NANOS = 300_000;
  private static final long RECOVERY_NANOS = Duration.ofSeconds(60).toNanos();

  private final Supplier<? extends RaftStateMachine> stateMachines;
  private final World world;
  private final FaultTimeline timeline;
  private final ServerNetwork network;
  private final List<SimulatedServer> servers = new ArrayList<>();
  private final List<Operation<ServerStep, byte[]>> history = new ArrayList<>();
  private final List<Request> inFlight = new ArrayList<>();
  private final Map<Integer, CommandContext> contexts = new HashMap<>();
  private final Queue<Recovery> recoveries =
      new PriorityQueue<>(Comparator.comparingLong(Recovery::atNanos));
  private boolean usesContext;
  private int requests;
  private long faultsEndNanos;
  private long startNanos;

  /** The end of a fault. It has no event of its own, which would change the order of the others. */
  private record Recovery(long atNanos, int server, String text) {}

  private record Request(int number, ServerStep step, long callNanos) {}

  ServerRun(
      Supplier<? extends RaftStateMachine> stateMachines,
      int size,
      long seed,
      FaultTimeline timeline) {
    this.timeline = timeline;
    this.stateMachines = stateMachines;
    world = new World(seed);
    network = new ServerNetwork(world);
    for (int id = 1; id <= size; id++) {
      int position = id - 1;
      servers.add(
          new SimulatedServer(
              world, network, servers, id, size, () -> newStateMachine(position + 1)));
    }
  }

  private RaftStateMachine newStateMachine(int server) {
    RaftStateMachine machine = stateMachines.get();
    usesContext = ServerReplica.usesContext(machine);
    return new ObservedStateMachine(
        machine,
        servers.get(server - 1),
        usesContext ? contexts : null,
        () -> {
          recordRecoveries();
          timeline.add(server, EventType.ANOMALY, "restores its state from a snapshot");
        });
  }

  /** Returns the history with each command's context. A command that has none was never applied. */
  private List<Operation<ServerStep, byte[]>> historyWithContexts() {
    List<Operation<ServerStep, byte[]>> operations = new ArrayList<>();
    for (Operation<ServerStep, byte[]> operation : history) {
      CommandContext context = contexts.get(operation.process());
      if (context != null) {
        operations.add(
            new Operation<>(
                operation.process(),
                operation.input().withContext(context),
                operation.output(),
                operation.callNanos(),
                operation.returnNanos()));
      } else if (operation.output() != null) {
        operations.add(operation);
      }
    }
    return operations;
  }

  /** Returns the time at which the timeline starts. */
  long startNanos() {
    return startNanos;
  }

  ServerHistory run(List<ServerStep> steps) {
    servers.forEach(SimulatedServer::start);
    awaitLeader();
    // Lets the servers agree on their format version first, so that this does not delay the first
    // steps.
    advance(5 * STEP_NANOS);
    startNanos = world.nowNanos() / 1_000_000 * 1_000_000;
    timeline.start(() -> world.nowNanos() / 1_000_000);
    for (int i = 0; i < steps.size(); i++) {
      execute(steps.get(i));
      advance(
          i + 1 < steps.size() && overlap(steps.get(i), steps.get(i + 1))
              ? OVERLAP_NANOS
              : STEP_NANOS);
    }
    advance(Math.max(0, faultsEndNanos + 1 - world.nowNanos()));
    runUntil("pending requests to end", inFlight::isEmpty);
    awaitLeader();
    Map<String, byte[]> queries = new LinkedHashMap<>();
    steps.stream()
        .filter(ServerStep::isRead)
        .forEach(read -> queries.put(HexFormat.of().formatHex(read.payload()), read.payload()));
    for (int id = 1; id <= servers.size(); id++) {
      for (byte[] query : queries.values()) {
        readUntilAnswered(ServerStep.read(id, query));
      }
    }
    return new ServerHistory(
        stateMachines, usesContext ? historyWithContexts() : history, world.hash());
  }

  /**
   * Returns whether two consecutive steps run concurrently. This depends on the steps and not on
   * the seed, so that removing a step while shrinking a failing test does not change the timing of
   * the others.
   */
  private static boolean overlap(ServerStep first, ServerStep second) {
    return first.isRequest() && second.isRequest() && !first.servers.equals(second.servers);
  }

  private void execute(ServerStep step) {
    long nanos = step.duration.toNanos();
    switch (step.kind) {
      case SUBMIT, READ -> {
        runUntil("a free client", () -> inFlight.size() < CLIENTS);
        if (server(step).isUp()) {
          var _ = call(step);
        }
      }
      case READ_OWN_WRITE -> readOwnWrite(step, Objects.requireNonNull(step.ownRead));
      case CRASH, POWER_CUT -> crash(step);
      case PARTITION -> {
        network.partition(step.servers, nanos);
        step.servers.forEach(server -> recordFault(server, nanos, "is cut off", "is reconnected"));
      }
      case ADVANCE -> advance(nanos);
    }
    faultsEndNanos =
        Math.max(
            faultsEndNanos, step.kind == ServerStep.Kind.ADVANCE ? 0 : world.nowNanos() + nanos);
  }

  private void readOwnWrite(ServerStep step, ServerStep.OwnRead own) {
    runUntil("pending requests to end", inFlight::isEmpty);
    if (server(step).isUp()) {
      CompletableFuture<byte[]> write =
          call(ServerStep.submit(step.servers.getFirst(), step.payload()));
      runUntil(step + " to end", write::isDone);
      // The checker takes operations that touch in time as concurrent.
      advance(1);
      if (!write.isCompletedExceptionally() && server(own.read()).isUp()) {
        long minSequence = own.minSequence().applyAsLong(server(step).replica().appliedSequence());
        CompletableFuture<byte[]> read =
            call(own.read(), (replica, query) -> replica.readLocal(query, minSequence));
        runUntil(step + " to end", read::isDone);
      }
    }
  }

  private void recordFault(int server, long nanos, String begins, String ends) {
    timeline.add(server, EventType.NODE_FAULT, begins);
    recoveries.add(new Recovery(world.nowNanos() + nanos, server, ends));
  }

  private SimulatedServer server(ServerStep step) {
    return servers.get(step.servers.getFirst() - 1);
  }

  private void crash(ServerStep step) {
    SimulatedServer server = server(step);
    if (server.isUp()) {
      boolean power = step.kind == ServerStep.Kind.POWER_CUT;
      server.crash(power);
      recordFault(
          step.servers.getFirst(),
          step.duration.toNanos(),
          power ? "loses power" : "crashes",
          "restarts");
      List.copyOf(inFlight).stream()
          .filter(request -> request.step().servers.equals(step.servers))
          .forEach(request -> finish(request, null, true));
      world.after(step.duration.toNanos(), World.NOBODY, EventKind.PROCESS, server::start);
    }
  }

  private CompletableFuture<byte[]> call(ServerStep step) {
    return call(step, ServerReplica::read);
  }

  private CompletableFuture<byte[]> call(
      ServerStep step, BiFunction<ServerReplica, byte[], CompletableFuture<byte[]>> reader) {
    Request request = new Request(requests++, step, world.nowNanos());
    inFlight.add(request);
    ServerReplica replica = server(step).replica();
    CompletableFuture<byte[]> result =
        step.isRead()
            ? reader.apply(replica, step.payload())
            : replica.submit(
                usesContext
                    ? ObservedStateMachine.numbered(request.number(), step.payload())
                    : step.payload());
    var _ =
        result.whenComplete((value, failure) -> {
          Reason reason = failure instanceof NotAppliedException failed ? failed.reason() : null;
          finish(
              request,
              reason == Reason.QUERY_FAILED ? StateMachineModel.QUERY_FAILED : value,
              reason == null);
        });
    return result;
  }

  /**
   * Adds a finished request to the history. A command that was reported as not applied is left out,
   * so the check fails if its effect is visible.
   */
  private void finish(Request request, byte @Nullable [] result, boolean maybeApplied) {
    inFlight.remove(request);
    timeline.add(
        request.step().servers.getFirst(),
        request.step().isRead() ? EventType.REQUEST : EventType.COMMIT,
        request.step()
            + (result != null
                ? " returns " + ServerStep.show(result)
                : maybeApplied && !request.step().isRead() ? " has an unknown outcome" : " fails"));
    if (result != null || maybeApplied && !request.step().isRead()) {
      history.add(
          new Operation<>(
              request.number(), request.step(), result, request.callNanos(), world.nowNanos()));
    }
  }

  private void readUntilAnswered(ServerStep read) {
    long deadlineNanos = world.nowNanos() + RECOVERY_NANOS;
    while (true) {
      CompletableFuture<byte[]> result = call(read);
      runUntil(read + " to end", result::isDone);
      if (!result.isCompletedExceptionally()
          || result.exceptionNow() instanceof NotAppliedException failed
              && failed.reason() != Reason.UNAVAILABLE) {
        return;
      }
      if (world.nowNanos() > deadlineNanos) {
        throw new AssertionError(
            read + " still fails although all faults have ended", result.exceptionNow());
      }
    }
  }

  private void awaitLeader() {
    runUntil(
        "a leader",
        () -> servers.stream().allMatch(server -> server.replica().status().leader().isPresent()));
  }

  private void advance(long nanos) {
    long untilNanos = world.nowNanos() + nanos;
    while (world.step(untilNanos)) {
      afterEvent();
    }
  }

  private void runUntil(String what, BooleanSupplier condition) {
    long deadlineNanos = world.nowNanos() + RECOVERY_NANOS;
    while (!condition.getAsBoolean()) {
      if (!world.step(deadlineNanos)) {
        throw new AssertionError("waited 60 s of virtual time for " + what);
      }
      afterEvent();
    }
  }

  private void afterEvent() {
    recordRecoveries();
    servers.forEach(SimulatedServer::throwIfFailed);
  }

  private void recordRecoveries() {
    while (!recoveries.isEmpty() && recoveries.element().atNanos() <= world.nowNanos()) {
      Recovery ended = recoveries.remove();
      timeline.add(ended.server(), EventType.RECOVERY, ended.text());
    }
  }
}
