package io.raftoral.workflow.internal.payload;

import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Installs an admission check for the current thread's uploads to and downloads from the payload
 * store. The check is thread-local because a caller cannot tell in advance whether a request needs
 * the store: validating even a small request may read a large stored value.
 */
public final class TransferScope implements AutoCloseable {
  private static final ThreadLocal<@Nullable TransferScope> CURRENT = new ThreadLocal<>();

  private final @Nullable TransferScope outer = CURRENT.get();
  private final IntConsumer admission;

  private TransferScope(IntConsumer admission) {
    this.admission = admission;
  }

  /** Until the scope is closed, passes the size of each transfer to a check, which may throw. */
  public static TransferScope open(IntConsumer admission) {
    TransferScope scope = new TransferScope(admission);
    CURRENT.set(scope);
    return scope;
  }

  static void admit(int bytes) {
    for (TransferScope scope = CURRENT.get(); scope != null; scope = scope.outer) {
      scope.admission.accept(bytes);
    }
  }

  @Override
  public void close() {
    CURRENT.set(outer);
  }
}
