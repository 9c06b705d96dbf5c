package io.raftoral.workflow.payload;

import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Lets a thread's owner admit or refuse the thread's uploads and downloads. Whether a request needs
 * the payload store shows only deep in its validation, since stored values may be large too.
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
