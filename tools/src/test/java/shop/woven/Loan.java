package shop.woven;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import io.raftoral.workflow.annotation.Signal;
import java.time.Duration;

/** A class with a timer, and a lambda that assigns a replicated field. */
@DistributedWorkflow
@SideEffectDefaults(timeout = "2h", retry = @Retry(attempts = 1))
public class Loan {
  @Replicated private long owed;
  @Replicated private String last = "";
  @Replicated private boolean closed;

  public String run(long amount) {
    owed = amount;
    last = remind(1);
    Workflow.sleep(Duration.ofMillis(1));
    Runnable note = () -> last += "!";
    note.run();
    Workflow.await(() -> closed);
    return last + " " + owed + " " + remind(2);
  }

  @SideEffect
  private String remind(int time) {
    return "reminder " + time + " for " + Workflow.id();
  }

  @Signal
  public void pay(long amount) {
    owed -= amount;
  }

  @Signal(name = "finish")
  public void close(String word) {
    closed = true;
  }

  @Query
  public long owed() {
    return owed;
  }
}
