package io.raftoral.transactions;

/**
 * The cluster that outbox rows belong to.
 *
 * @param name empty if unknown
 * @param id distinguishes clusters with the same name; empty if unknown
 */
record ClusterIdentity(String name, String id) {
  static final ClusterIdentity UNKNOWN = new ClusterIdentity("", "");
}
