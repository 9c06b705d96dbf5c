package io.raftoral.simulation.cluster;

import io.raftoral.simulation.cluster.KvState.KvCommand;
import io.raftoral.simulation.linearizability.LinearizabilityChecker;
import io.raftoral.simulation.linearizability.LinearizabilityChecker.CheckResult;
import io.raftoral.simulation.linearizability.Model.Operation;
import io.raftoral.simulation.linearizability.Register;
import io.raftoral.simulation.linearizability.Register.Input;
import io.raftoral.simulation.linearizability.Register.Output;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Records client operations and checks that they are linearizable.
 *
 * <p>The log suggests an order: each command where it was first applied, and each read after the
 * entries that its node had applied. If this order yields every response and respects real time, it
 * proves linearizability in O(n log n). Otherwise, the {@link LinearizabilityChecker} searches all
 * orders of the affected register's operations.
 */
public final class History {
  private static final long BUDGET_STEPS = 5_000_000;

  /** Commands of one entry are ordered among themselves by the low bits of a position. */
  static final int ORDINAL_BITS = 20;

  /**
   * A client's operation.
   *
   * @param client the session it was made in
   * @param sequence its number in the session; 0 for a read
   */
  record Call(int client, long sequence, Input input, long callNanos) {}

  /** An operation with its response. */
  record Answered(Call call, Output output, long returnNanos, long position) {}

  /** A command at its first position in the log. */
  record Placed(int client, long sequence, Input input, long position) {}

  private final List<Answered> answered = new ArrayList<>();
  private final List<Call> abandoned = new ArrayList<>();
  private final List<Placed> placed = new ArrayList<>();

  void answered(Call call, Output output, long returnNanos, long position) {
    answered.add(new Answered(call, output, returnNanos, position));
  }

  void abandoned(Call call) {
    abandoned.add(call);
  }

  /** Records the log position at which a command was first applied on any node. */
  void placed(KvCommand command, long position) {
    placed.add(new Placed(command.client(), command.sequence(), command.input(), position));
  }

  List<Answered> answeredCalls() {
    return Collections.unmodifiableList(answered);
  }

  List<Placed> placedCommands() {
    return Collections.unmodifiableList(placed);
  }

  /** Returns the number of operations that received a response. */
  public int completed() {
    return answered.size();
  }

  /** Returns the number of operations that were abandoned without a response. */
  public int pending() {
    return abandoned.size();
  }

  /**
   * Returns the linearizability checker's input for one register, or for all if the key is null.
   */
  public List<Operation<Input, Output>> operations(@Nullable Integer key) {
    List<Operation<Input, Output>> operations = new ArrayList<>();
    for (Answered a : answered) {
      if (key == null || a.call().input().key() == key) {
        operations.add(
            new Operation<>(
                a.call().client(),
                a.call().input(),
                a.output(),
                a.call().callNanos(),
                a.returnNanos()));
      }
    }
    for (Call call : abandoned) {
      boolean read = call.input() instanceof Input.Read;
      if (!read && (key == null || call.input().key() == key)) {
        operations.add(new Operation<>(call.client(), call.input(), null, call.callNanos(), 0));
      }
    }
    return operations;
  }

  static long position(long index, int ordinal) {
    return (index << ORDINAL_BITS) + ordinal;
  }

  /** The position of a read of the state after {@code index}. */
  static long after(long index) {
    return (index << ORDINAL_BITS) + (1 << ORDINAL_BITS) - 1;
  }

  /**
   * The result of a check.
   *
   * @param problem describes the violation or the unfinished search; null if the history is
   *     linearizable
   */
  public record Outcome(boolean undecided, @Nullable String problem) {}

  private record Step(
      long position, long callNanos, long returnNanos, Input input, @Nullable Output output) {}

  public static Outcome check(History history) {
    NavigableMap<Integer, String> unexplainedRegisters = unexplainedRegisters(history);
    if (unexplainedRegisters.isEmpty()) {
      return new Outcome(false, null);
    }
    boolean undecided = false;
    for (Map.Entry<Integer, String> register : unexplainedRegisters.entrySet()) {
      CheckResult result =
          new LinearizabilityChecker(BUDGET_STEPS)
              .check(Register.MODEL, history.operations(register.getKey()));
      switch (result.verdict()) {
        case LINEARIZABLE -> {}
        case UNKNOWN -> undecided = true;
        case ILLEGAL -> {
          return new Outcome(false, register.getValue() + "\n" + result.explained());
        }
      }
    }
    String first = unexplainedRegisters.firstEntry().getValue();
    return new Outcome(
        undecided, undecided ? first + "\nthe search for another order was not finished" : null);
  }

  /**
   * Returns the registers whose responses the log order does not explain, each with the first
   * reason.
   */
  private static NavigableMap<Integer, String> unexplainedRegisters(History history) {
    NavigableMap<Integer, String> unexplainedRegisters = new TreeMap<>();
    TreeMap<Integer, List<Step>> steps = new TreeMap<>();
    Map<Long, Placed> placed = new HashMap<>();
    for (Placed command : history.placedCommands()) {
      placed.put(id(command.client(), command.sequence()), command);
    }
    TreeSet<Long> answeredIds = new TreeSet<>();
    for (Answered answer : history.answeredCalls()) {
      Input input = answer.call().input();
      long position = answer.position();
      if (!(input instanceof Input.Read)) {
        long id = id(answer.call().client(), answer.call().sequence());
        Placed command = placed.get(id);
        if (command == null) {
          unexplainedRegisters.putIfAbsent(
              input.key(),
              "acknowledged, but not in the log: "
                  + Register.MODEL.describe(input, answer.output()));
          continue;
        }
        position = command.position();
        answeredIds.add(id);
      }
      steps
          .computeIfAbsent(input.key(), key -> new ArrayList<>())
          .add(
              new Step(
                  position,
                  answer.call().callNanos(),
                  answer.returnNanos(),
                  input,
                  answer.output()));
    }
    for (Placed command : history.placedCommands()) {
      if (!answeredIds.contains(id(command.client(), command.sequence()))) {
        steps
            .computeIfAbsent(command.input().key(), key -> new ArrayList<>())
            .add(
                new Step(
                    command.position(), Long.MAX_VALUE, Long.MAX_VALUE, command.input(), null));
      }
    }
    steps.forEach((key, registerSteps) -> {
      String problem = problem(registerSteps);
      if (problem != null) {
        unexplainedRegisters.putIfAbsent(key, problem);
      }
    });
    return unexplainedRegisters;
  }

  private static @Nullable String problem(List<Step> steps) {
    steps.sort(Comparator.comparingLong(Step::position));
    long value = Register.MODEL.initial();
    for (Step step : steps) {
      Output output = step.output();
      long after = Register.MODEL.stepUnknown(value, step.input());
      if (output != null && Register.MODEL.step(value, step.input(), output).isEmpty()) {
        return "according to the log, the register held "
            + value
            + " before "
            + Register.MODEL.describe(step.input(), output);
      }
      value = after;
    }
    return realTimeProblem(steps);
  }

  /**
   * Checks real-time order: no operation returns before the call of one that precedes it in the
   * log.
   */
  private static @Nullable String realTimeProblem(List<Step> byPosition) {
    long earliestReturn = Long.MAX_VALUE;
    Step earliest = null;
    for (int i = byPosition.size() - 1; i >= 0; ) {
      // Reads at one position have no order among themselves.
      int from = i;
      while (from > 0 && byPosition.get(from - 1).position() == byPosition.get(i).position()) {
        from--;
      }
      for (int j = from; j <= i; j++) {
        Step step = byPosition.get(j);
        if (earliest != null && step.output() != null && step.callNanos() > earliestReturn) {
          return "an operation returned before another was called, but follows it in the log: "
              + Register.MODEL.describe(earliest.input(), earliest.output())
              + " and "
              + Register.MODEL.describe(step.input(), step.output());
        }
      }
      for (int j = from; j <= i; j++) {
        Step step = byPosition.get(j);
        if (step.returnNanos() < earliestReturn) {
          earliestReturn = step.returnNanos();
          earliest = step;
        }
      }
      i = from - 1;
    }
    return null;
  }

  private static long id(int client, long sequence) {
    return ((long) client << 40) + sequence;
  }
}
