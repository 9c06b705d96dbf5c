package shop.woven;

import io.raftoral.workflow.ReplicatedList;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import io.raftoral.workflow.annotation.Signal;
import java.util.List;

/** A class with step defaults, an exception in a variable and bulk list operations. */
@DistributedWorkflow(edition = 2)
@SideEffectDefaults(retry = @Retry(attempts = 2, backoff = "1ms"), timeout = "1m", finishOnCancel = true)
public class Refund {
  public record Problem(Exception cause) {}

  private final ReplicatedList<String> items = new ReplicatedList<>("items");
  @Replicated private Problem problem;
  @Replicated private boolean closed;

  public String run(String item) {
    items.addAll(List.of(item, "box", "manual", "cable"));
    items.removeIf("box"::equals);
    items.sort(null);
    try {
      inspect(item);
    } catch (IllegalStateException failed) {
      problem = new Problem(failed);
    }
    Workflow.await(() -> closed);
    return items + " " + problem.cause();
  }

  @SideEffect
  void inspect(String item) {
    throw new IllegalStateException("the " + item + " is damaged");
  }

  @Signal(name = "finish")
  public void close(String word) {
    closed = true;
  }
}
