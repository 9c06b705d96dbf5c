package shop.woven;

import io.raftoral.workflow.ContinueOptions;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A class that has continued as new with two arguments, and waits in the middle of a loop over a
 * set.
 */
@DistributedWorkflow
@SideEffectDefaults(timeout = "2h", retry = @Retry(attempts = 1))
public class Stock extends Closable {
  public enum Shelf {
    TOP,
    MIDDLE,
    BOTTOM
  }

  public record Line(String item, Shelf shelf) {}

  public record Count(Set<Line> lines, Map<BigDecimal, String> rates) {}

  public String run(Count count, int rounds) {
    if (rounds > 0) {
      return Workflow.continueAsNew(count, rounds - 1, ContinueOptions.DEFAULT);
    }
    List<String> steps = new ArrayList<>();
    try {
      lock();
    } catch (IllegalStateException refused) {
      steps.add(refused.getMessage());
    }
    for (Line line : count.lines()) {
      Line counted = load(Line.class, line);
      steps.add(counted.item() + " " + counted.shelf());
      if (steps.size() == 3) {
        Workflow.await(() -> closed);
      }
    }
    return steps + " " + count.rates();
  }

  @SideEffect(
      delivery = Delivery.AT_MOST_ONCE,
      retry = @Retry(attempts = 1, notExecutedOn = IllegalStateException.class))
  void lock() {
    throw new IllegalStateException("the store is locked already");
  }

  @SideEffect
  <T> T load(Class<T> type, Object stored) {
    return type.cast(stored);
  }
}
