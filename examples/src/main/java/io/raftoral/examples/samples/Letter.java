package io.raftoral.examples.samples;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;

/** One letter of a {@link Newsletter}. */
@DistributedWorkflow(name = "letter")
public class Letter {
  /** The mail service, which executes each idempotency key once. */
  public interface Mailer {
    /** Returns the message's ID, or throws {@link IllegalArgumentException} for a bad address. */
    String send(String text, String key);
  }

  private final Mailer mailer;

  Letter(Mailer mailer) {
    this.mailer = mailer;
  }

  /** Sends the letter, and returns whether it was delivered. */
  public boolean run(String text) {
    try {
      send(text);
      return true;
    } catch (IllegalArgumentException badAddress) {
      return false;
    }
  }

  // The default policy would keep the whole newsletter waiting for an operator.
  @SideEffect(
      timeout = "10s",
      retry = @Retry(attempts = 10),
      notOn = IllegalArgumentException.class)
  private String send(String text) {
    return mailer.send(text, Workflow.idempotencyKey());
  }
}
