package io.raftoral.spring.boot;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Tracks whether the thread's transaction has ended. Spring reports a transaction as active while it calls {@code afterCommit} hooks, but
 * does not commit what they write. Each transaction therefore gets this synchronization, which runs before those hooks.
 */
final class SpringCommitPhase implements TransactionSynchronization {
  private static final TransactionExecutionListener LISTENER =
      new TransactionExecutionListener() {
        @Override
        public void afterBegin(TransactionExecution transaction, @Nullable Throwable beginFailure) {
          if (beginFailure == null && transaction.isNewTransaction() && TransactionSynchronizationManager.isSynchronizationActive()) {
            TransactionSynchronizationManager.registerSynchronization(new SpringCommitPhase());
          }
        }
      };

  private boolean committed;

  private SpringCommitPhase() {}

  /** Tracks the transactions that a manager begins from now on. */
  static synchronized void track(PlatformTransactionManager manager) {
    if (manager instanceof ConfigurableTransactionManager configurable && !configurable.getTransactionExecutionListeners().contains(LISTENER)) {
      // Replaces the list, which other threads may be iterating.
      List<TransactionExecutionListener> listeners = new ArrayList<>(configurable.getTransactionExecutionListeners());
      listeners.add(LISTENER);
      configurable.setTransactionExecutionListeners(listeners);
    }
  }

  /** Whether the caller, which is in an active transaction, runs in an {@code afterCommit} or {@code afterCompletion} hook. */
  static boolean hasEnded() {
    return !TransactionSynchronizationManager.isSynchronizationActive()
        || TransactionSynchronizationManager.getSynchronizations().stream()
            .anyMatch(each -> each instanceof SpringCommitPhase phase && phase.committed);
  }

  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }

  @Override
  public void afterCommit() {
    committed = true;
  }
}
