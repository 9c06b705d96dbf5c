package io.raftoral.examples.samples;

import io.raftoral.examples.service.Outside;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;

/** One letter of a {@link Newsletter}. */
@DistributedWorkflow(name = "letter", edition = 2)
public class Letter {
  private final Outside outside;

  Letter(Outside outside) {
    this.outside = outside;
  }

  /** Sends the letter, and returns whether it was delivered. */
  public boolean run(String text) {
    return !send(text).isEmpty();
  }

  @SideEffect(retry = @Retry(attempts = 10, backoff = "1s"))
  private String send(String text) {
    return outside.ask(text);
  }
}
