package io.raftoral.benchmarks.features;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.Completion;
import io.raftoral.workflow.ReplicatedList;
import io.raftoral.workflow.ReplicatedMap;
import io.raftoral.workflow.Saga;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** Passes each of its input's values through one feature, and returns their sum. */
@DistributedWorkflow(name = FeatureWorkflow.TYPE, searchable = "label")
public class FeatureWorkflow {
  static final String TYPE = "feature";
  static final String QUEUE = "four";

  /** The feature that a run uses. */
  public enum Kind {
    ECHO,
    STEPS,
    LIMITED_STEPS,
    ASSIGNMENTS,
    TIMERS,
    CHILDREN,
    FAN_OUT,
    SAGA,
    CONTINUE_AS_NEW,
    LIST,
    MAP,
    MESSAGES,
    COMPLETIONS,
    TASKS
  }

  /**
   * A run's input.
   *
   * @param carried the sum of earlier runs, before {@code continueAsNew}
   * @param text the task's name, or for {@code ECHO} a value whose hash code is added to the sum
   */
  public record Input(Kind kind, int size, long seed, long carried, String text) {
    List<Long> values() {
      return IntStream.range(0, size).mapToObj(this::value).toList();
    }

    /** Returns a number from 1 to 1,000,000 that depends on the seed. */
    long value(int index) {
      return 1 + ((seed + index) * 0x9E3779B97F4A7C15L >>> 32) % 1_000_000;
    }

    long expectedResult() {
      return sum(values()) + (kind == Kind.ECHO ? text.hashCode() : 0);
    }

    /** Returns the input of a run that only returns this one's value at {@code index}. */
    Input echo(int index) {
      return new Input(Kind.ECHO, 1, seed + index, 0, "");
    }
  }

  /** An element of the replicated collections. */
  public record Line(String sku, long cents) {}

  private static final class DeclinedException extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  private final ReplicatedList<Line> list = new ReplicatedList<>("list");
  private final ReplicatedMap<String, Line> map = new ReplicatedMap<>("map");
  @Replicated private long label;
  @Replicated private long total;
  @Replicated private int received;
  @Replicated private String tokens = "";

  public long run(Input input) {
    return switch (input.kind()) {
      case ECHO -> {
        label = input.value(0);
        yield step(label + input.text().hashCode());
      }
      case STEPS -> sum(input.values().stream().map(value -> step(value)).toList());
      case LIMITED_STEPS -> sum(Workflow.all(input.values(), value -> limitedStep(value)));
      case FAN_OUT -> sum(Workflow.all(input.values(), value -> step(value)));
      case TASKS ->
          sum(
              Workflow.all(
                  input.values(), value -> Workflow.task(task(input.text()), value).call()));
      case ASSIGNMENTS, TIMERS -> assign(input);
      case CHILDREN -> runChildren(input);
      case SAGA -> compensate(input);
      case CONTINUE_AS_NEW -> continueAsNew(input);
      case LIST -> {
        input.values().forEach(value -> list.add(new Line("sku-" + list.size(), value)));
        yield list.stream().mapToLong(Line::cents).sum();
      }
      case MAP -> {
        input.values().forEach(value -> map.put("key-" + map.size(), new Line("sku", value)));
        yield map.values().stream().mapToLong(Line::cents).sum();
      }
      case MESSAGES -> {
        Workflow.await(() -> received == input.size());
        yield total;
      }
      case COMPLETIONS -> awaitCompletions(input.size());
    };
  }

  static TaskType<Long, Long> task(String name) {
    return TaskType.of(name, Long.class, Long.class).withTimeout(Duration.ofMinutes(1));
  }

  private static long sum(List<Long> values) {
    return values.stream().mapToLong(Long::longValue).sum();
  }

  private long assign(Input input) {
    for (long value : input.values()) {
      if (input.kind() == Kind.TIMERS) {
        Workflow.sleep(Duration.ofMillis(1));
      }
      total += value;
    }
    return total;
  }

  private static long runChildren(Input input) {
    List<ChildWorkflow<Long>> children = new ArrayList<>();
    for (int i = 0; i < input.size(); i++) {
      children.add(
          Workflow.startChild(FeatureWorkflow::run, Workflow.id() + "-" + i, input.echo(i)));
    }
    return sum(children.stream().map(ChildWorkflow::result).toList());
  }

  private long compensate(Input input) {
    try {
      return Workflow.saga(saga -> failAfterSteps(saga, input));
    } catch (DeclinedException _) {
      return total;
    }
  }

  private long failAfterSteps(Saga saga, Input input) {
    for (long value : input.values()) {
      saga.step(() -> step(value), this::undo);
    }
    throw new DeclinedException();
  }

  private void undo(long value) {
    long undone = step(value);
    total += undone;
  }

  private static long continueAsNew(Input input) {
    if (input.size() == 0) {
      return input.carried();
    }
    long carried = input.carried() + input.value(0);
    return Workflow.<Long>continueAsNew(
        new Input(input.kind(), input.size() - 1, input.seed() + 1, carried, ""));
  }

  private long awaitCompletions(int count) {
    List<Completion<Long>> completions = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      completions.add(Workflow.completion("value", Long.class));
    }
    tokens = String.join(" ", completions.stream().map(Completion::token).toList());
    return sum(completions.stream().map(each -> each.await()).toList());
  }

  @SideEffect(timeout = "1m")
  private long step(long value) {
    return value;
  }

  @SideEffect(timeout = "1m", limit = QUEUE)
  private long limitedStep(long value) {
    return value;
  }

  @Signal
  public void add(long value) {
    total += value;
    received++;
  }

  @Update
  public long addAndGet(long value) {
    total += value;
    received++;
    return total;
  }

  @Query
  public String openTokens() {
    return tokens;
  }

  @Query
  public long totalPlus(long value) {
    return total + value;
  }
}
