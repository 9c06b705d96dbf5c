package io.raftoral.transactions;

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

  /** Whether one is a copy of the other, so that one dispatcher serves both. */
  public static boolean shareOutbox(Transactions one, Transactions other) {
    return one.outbox().equals(other.outbox());
  }
}
