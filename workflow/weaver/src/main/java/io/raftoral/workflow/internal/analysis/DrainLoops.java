package io.raftoral.workflow.internal.analysis;

import io.raftoral.workflow.internal.analysis.StateEvent.Kind;
import io.raftoral.workflow.internal.analysis.StateEvent.Storage;
import io.raftoral.workflow.internal.analysis.StateEvent.Target;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds the <i>drain loops</i> of an exact {@link StateTrace}. Such a loop takes steps or waits,
 * and either polls for signals, or consumes state that a handler changes and tests it to decide
 * whether to repeat. An example is {@code while (!work.isEmpty()) process(work.remove())}.
 */
public final class DrainLoops {
  static final Target INBOX = new Target(Storage.LOCAL, "the inbox");

  private final List<StateEvent> events;

  /** The last event of the last outermost loop that consumes each target, by index. */
  private final Map<Target, Integer> ends = new HashMap<>();

  private final Set<Target> testedByLoops = new HashSet<>();

  DrainLoops(List<StateEvent> events) {
    this.events = events;
  }

  void clear() {
    ends.clear();
    testedByLoops.clear();
  }

  /**
   * Called at the end of a loop that began at event {@code start}.
   *
   * @param tested the state that its exits test, with the first event that reads it for them
   */
  void onLoop(int start, Map<Target, Integer> tested) {
    testedByLoops.addAll(tested.keySet());
    List<StateEvent> body = events.subList(start, events.size());
    if (body.stream().anyMatch(StateEvent::yields)) {
      boolean works = body.stream().anyMatch(each -> isWork(each, tested.keySet()));
      int last = events.size() - 1;
      boolean waits = body.stream().anyMatch(each -> each.kind() == Kind.WAIT);
      ends.replaceAll((_, end) -> end >= start ? last : end);
      for (StateEvent each : body) {
        if (each.kind() == Kind.POLL) {
          ends.put(INBOX, last);
        } else if (works && each.changes() && tested.containsKey(each.target())) {
          int firstTest = Math.min(start, tested.getOrDefault(each.target(), start));
          if (waits || !isChangedBefore(firstTest, each.target())) {
            ends.put(each.target(), last);
          }
        }
      }
    }
  }

  /** A loop that only waits, and assigns its own flag or counter, is an extensible deadline. */
  private static boolean isWork(StateEvent event, Set<Target> tested) {
    return event.assigns()
        ? !tested.contains(event.target())
        : event.changes() || (event.yields() && event.kind() != Kind.WAIT);
  }

  /** An auction takes its winner directly after the deadline, and only then refunds the rest. */
  private boolean isChangedBefore(int event, Target target) {
    boolean isChanged = false;
    for (StateEvent each : events.subList(0, event).reversed()) {
      if (each.yields() && !each.context().isHandler()) {
        return isChanged && each.kind() == Kind.WAIT;
      }
      isChanged |= each.changes() && each.target().equals(target) && !each.context().isHandler();
    }
    return false;
  }

  /** Whether a loop's exit tests state that it does not consume, such as a count of handlers. */
  public boolean isAwaited(Target target) {
    return testedByLoops.contains(target) && !ends.containsKey(target);
  }

  /** Returns what the loops drain after which the main code never waits again. */
  public Set<Target> drainedLast() {
    return ends.entrySet().stream()
        .filter(loop ->
            events.subList(loop.getValue() + 1, events.size()).stream()
                .noneMatch(each -> each.kind() == Kind.WAIT && !each.context().isHandler()))
        .map(Map.Entry::getKey)
        .filter(target -> target.equals(INBOX) || isFilled(target))
        .collect(Collectors.toSet());
  }

  private boolean isFilled(Target target) {
    return events.stream()
        .anyMatch(
            each -> each.context().isHandler() && each.changes() && each.target().equals(target));
  }
}
