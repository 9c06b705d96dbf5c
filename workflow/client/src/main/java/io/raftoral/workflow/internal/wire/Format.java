package io.raftoral.workflow.internal.wire;

import io.raftoral.workflow.internal.base.RecordedRule;

/**
 * The replicated version number that determines what a Raft group's log and state may contain. A
 * release supports all formats up to its {@link #NEWEST}. A group starts at {@link #FIRST}, and the
 * leader raises the format once every member has announced a newer one. It never decreases.
 *
 * <p>Until then, the group stores nothing that an older release would misread, which allows rolling
 * upgrades and rollbacks. An older release stops at the command that raises the format, and rejects
 * any later state, because dropping unknown fields would make it diverge.
 *
 * <p>A new field or kind of command needs a new format. Its proposer first calls the engine's
 * {@code ClusterCapabilities.requireFormat}. A run keeps the format in which it started, because
 * replicas compare its output with the journal byte by byte; {@link RecordedRule} names what
 * depends on that format.
 */
public final class Format {
  /** The format in which every log starts. Release 0.N.0 introduced format N. */
  public static final int FIRST = 1;

  /** Release 0.10.0. Commands that need this format have version 11. */
  public static final int TENTH = 10;

  /** Release 0.11.0. */
  public static final int ELEVENTH = 11;

  /** The newest format that this release supports. */
  public static final int NEWEST = ELEVENTH;

  /**
   * The oldest format in which anything executes. Below it, a node replicates, applies its log, and
   * serves status, membership and backups, until every member has started with a newer release.
   * Only the applier therefore needs to know older formats.
   */
  public static final int EXECUTABLE = TENTH;

  private Format() {}

  /** Whether a group has left the format in which a new cluster starts. */
  public static boolean hasBeenRaised(int format) {
    return format > FIRST;
  }
}
