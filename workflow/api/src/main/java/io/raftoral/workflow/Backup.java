package io.raftoral.workflow;

import java.time.Instant;

/**
 * The metadata of a backup.
 *
 * @param id the unique ID of this backup
 * @param cluster the cluster name
 * @param origin the backup from which this cluster was itself restored, or empty if none
 * @param node the name of the node that took the backup
 * @param takenAt when the backup was taken, by that node's clock
 * @param index the index of the last log entry included. The backup contains everything
 *     acknowledged before it was requested, and any entries applied while it was being opened
 * @param indexTerm the Raft term of that entry
 * @param term the Raft term in which the backup was taken
 * @param bytes the size of the state, which is approximately the file size
 */
public record Backup(
    String id,
    String cluster,
    String origin,
    String node,
    Instant takenAt,
    long index,
    long indexTerm,
    long term,
    long bytes) {}
