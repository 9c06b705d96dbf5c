package io.raftoral.examples.service;

import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.Workflow;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Locale;
import java.util.concurrent.CancellationException;

/**
 * The world outside of the annotated samples: whatever is asked for is written to the ledger, and
 * answered with a number. To be called in side effects only.
 */
public final class Outside {
  private final Ledger ledger;

  /** A world that writes down what it is asked. */
  public Outside(Ledger ledger) {
    this.ledger = ledger;
  }

  /**
   * Does something, and returns its reference. The same operation gets the same one, however often
   * it is tried.
   */
  public String ask(String what) {
    EffectContext call = Workflow.effect();
    try {
      ledger.record(ServiceCall.of(call));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CancellationException("the caller is no longer waiting: " + what);
    }
    return String.format(Locale.ROOT, "%s #%08x", what, call.operationKey().hashCode());
  }
}
