package io.raftoral.transactions;

import io.raftoral.workflow.RaftoralClient;
import org.jspecify.annotations.Nullable;

/**
 * This type is not for applications: it is public only for the Spring Boot auto-configuration.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // @hidden is a standard tag
public final class OutboxInspection {
  private OutboxInspection() {}

  /** Returns the name of the cluster that new starts belong to; empty if none is known yet. */
  public static String clusterName(Transactions transactions) {
    return transactions.outbox().cluster().name();
  }

  /** Starts a dispatcher that stops when the application starts its own; null if it already has. */
  public static @Nullable StartDispatcher dispatchAsFallback(
      Transactions transactions, RaftoralClient client) {
    return transactions.dispatchAsFallback(client);
  }

  /** Whether one is a copy of the other, so that one dispatcher serves both. */
  public static boolean shareOutbox(Transactions one, Transactions other) {
    return one.outbox().equals(other.outbox());
  }
}
