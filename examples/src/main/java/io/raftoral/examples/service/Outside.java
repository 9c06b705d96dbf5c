package io.raftoral.examples.service;

import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.Workflow;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Locale;
import java.util.concurrent.CancellationException;

/**
 * A fake external service for the annotated samples. It records each request in the ledger and
 * returns a reference number. Call it only from side effects.
 */
public final class Outside {
  private final Ledger ledger;

  /** Creates a service that records its calls in {@code ledger}. */
  public Outside(Ledger ledger) {
    this.ledger = ledger;
  }

  /** Performs an operation and returns its reference, which is the same for all attempts. */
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
