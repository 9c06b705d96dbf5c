package io.raftoral.workflow;

import io.raftoral.workflow.internal.spi.AnnotatedClasses;
import io.raftoral.workflow.internal.spi.Providers;
import java.io.Serializable;
import org.jspecify.annotations.Nullable;

/**
 * A handle with which workflow code signals or cancels another run; see {@link Workflow#find}.
 *
 * @param <W> the target's workflow class
 */
public final class ExternalWorkflow<W> {
  private final WorkflowContext sender;
  private final String id;

  ExternalWorkflow(WorkflowContext sender, String id) {
    this.sender = sender;
    this.id = id;
  }

  /**
   * Calls a signal method, exactly once; see {@link WorkflowContext#signal(String, String,
   * Object)}.
   */
  public void signal(Entry.NoneVoid<W> signal) {
    send(signal);
  }

  /** Calls a signal method with one argument. */
  public <A extends @Nullable Object> void signal(Entry.OneVoid<W, A> signal, A argument) {
    send(signal, argument);
  }

  /** Calls a signal method with two arguments. */
  public <A extends @Nullable Object, B extends @Nullable Object> void signal(
      Entry.TwoVoid<W, A, B> signal, A first, B second) {
    send(signal, first, second);
  }

  /** Calls a signal method with three arguments. */
  public <A extends @Nullable Object, B extends @Nullable Object, C extends @Nullable Object>
      void signal(Entry.ThreeVoid<W, A, B, C> signal, A first, B second, C third) {
    send(signal, first, second, third);
  }

  /** Requests cancellation of the run; see {@link WorkflowContext#cancel}. */
  public void cancel(String reason) {
    sender.cancel(id, reason);
  }

  private void send(Serializable signal, @Nullable Object... arguments) {
    AnnotatedClasses.PlainHandler handler = Providers.annotated().handler(signal, "SIGNAL");
    sender.<@Nullable Object>signal(
        id,
        handler.name(),
        TypeRef.<@Nullable Object>of(handler.inputType()),
        handler.input(arguments));
  }
}
