package io.raftoral.simulation.server;

import io.raftoral.server.RaftStateMachine;
import io.raftoral.simulation.linearizability.Model;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Uses a state machine as its own sequential specification. A state is reproduced by replaying its
 * commands on a new instance, never by {@code restore}, which is under test.
 *
 * <p>States with equal snapshots count as equal, which keeps the search small. If two such states
 * behave differently the check may fail, and rightly so: the snapshot omits part of the state.
 */
final class StateMachineModel
    implements Model<StateMachineModel.ReplayedState, ServerStep, byte[]> {
  /** The output of a read whose query threw. The exception's text may differ between instances. */
  static final byte[] QUERY_FAILED = "<query threw an exception>".getBytes(StandardCharsets.UTF_8);

  private final Supplier<? extends RaftStateMachine> stateMachines;
  private final Map<Transition, Outcome> cache = new HashMap<>();

  record ReplayedState(List<ServerStep> commands, ByteBuffer snapshot) {
    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof ReplayedState state && snapshot.equals(state.snapshot);
    }

    @Override
    public int hashCode() {
      return snapshot.hashCode();
    }

    @Override
    public String toString() {
      return "after " + commands;
    }
  }

  private record Transition(ReplayedState from, ServerStep step) {}

  /** The result is null if a command threw. */
  private record Outcome(ReplayedState state, byte @Nullable [] result) {}

  StateMachineModel(Supplier<? extends RaftStateMachine> stateMachines) {
    this.stateMachines = stateMachines;
  }

  @Override
  public ReplayedState initial() {
    return capture(List.of(), stateMachines.get());
  }

  @Override
  public Optional<ReplayedState> step(ReplayedState state, ServerStep input, byte[] output) {
    Outcome outcome = cache.computeIfAbsent(new Transition(state, input), this::execute);
    return Arrays.equals(outcome.result(), output)
        ? Optional.of(outcome.state())
        : Optional.empty();
  }

  @Override
  public ReplayedState stepUnknown(ReplayedState state, ServerStep input) {
    return cache.computeIfAbsent(new Transition(state, input), this::execute).state();
  }

  private Outcome execute(Transition transition) {
    ReplayedState from = transition.from();
    ServerStep step = transition.step();
    RaftStateMachine machine = stateMachines.get();
    from.commands().forEach(command -> command.applyTo(machine));
    byte[] result;
    try {
      result =
          Objects.requireNonNullElse(
              step.isRead() ? query(machine, step) : step.applyTo(machine), new byte[0]);
    } catch (RuntimeException impossibleOrder) {
      // The search tries orders that the cluster did not take.
      return new Outcome(from, null);
    }
    return new Outcome(
        step.isRead()
            ? from
            : capture(Stream.concat(from.commands().stream(), Stream.of(step)).toList(), machine),
        result.clone());
  }

  private static byte[] query(RaftStateMachine machine, ServerStep read) {
    try {
      return machine.query(read.payload());
    } catch (Exception | Error likeTheServer) {
      return QUERY_FAILED;
    }
  }

  private static ReplayedState capture(List<ServerStep> commands, RaftStateMachine machine) {
    ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
    try {
      machine.writeSnapshot(snapshot);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return new ReplayedState(commands, ByteBuffer.wrap(snapshot.toByteArray()));
  }

  @Override
  public Object part(ServerStep input) {
    return "state machine";
  }

  @Override
  public String describe(ServerStep input, byte @Nullable [] output) {
    return input + " -> " + (output == null ? "unknown" : ServerStep.show(output));
  }
}
