package io.raftoral.transactions;

/**
 * Identifies the cluster that rows of the transactional outbox ({@link StartTable}) belong to.
 *
 * @param name empty if unknown
 * @param id distinguishes clusters with the same name; empty if unknown
 */
record ClusterIdentity(String name, String id) {
  static final ClusterIdentity UNKNOWN = new ClusterIdentity("", "");
}
