package io.raftoral.workflow.wire;

/**
 * What a group's log and state may hold, as one number that the whole group agrees on. A release
 * knows all formats up to its {@link #NEWEST}. A group begins with {@link #FIRST}; once every
 * member has announced a newer one, the leader raises the group's format by a command, and it never
 * falls again.
 *
 * <p>Below its format a group holds nothing that an older release would misread, so that nodes are
 * upgraded one by one and can still go back. At the command that raises it an older release stops,
 * and it refuses the state behind it: it would otherwise drop fields that it does not know, and its
 * state would drift.
 *
 * <p>A new field or kind of command needs a new format, and its proposer calls {@code
 * ClusterCapabilities.require} of the engine first. Runs keep the format in which they were begun:
 * replicas compare the bytes of what a run's code does with its journal.
 */
public final class Format {
  /** Release 0.1.0. */
  public static final int FIRST = 1;

  /** Release 0.2.0: runs record their format. */
  public static final int SECOND = 2;

  /** Release 0.3.0: workflows may have owners. */
  public static final int THIRD = 3;

  /** Release 0.4.0. Commands that need this format have version 5. */
  public static final int FOURTH = 4;

  /** Release 0.5.0. Commands that need this format have version 6. */
  public static final int FIFTH = 5;

  /** The newest that this release knows. */
  public static final int NEWEST = FIFTH;

  /**
   * Nodes announce their newest format among their workflow types, since release 0.1.0 replicates
   * nothing else of an announcement. No workflow type can have this name.
   */
  public static final String TYPE = "#format";

  private Format() {}

  /** The newest format of a release that has the types, as a node announces it. */
  public static TypeVersion announced(int format) {
    return new TypeVersion(TYPE, format);
  }
}
