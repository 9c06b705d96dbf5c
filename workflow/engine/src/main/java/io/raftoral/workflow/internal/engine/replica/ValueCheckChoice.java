package io.raftoral.workflow.internal.engine.replica;

/**
 * Finds out which value checks have written a journal of format 6: those of release 0.6.0, or the
 * later ones, which refuse fewer values and use other words.
 *
 * <p>A refusal has no entry, but the journal's last writer has replayed all of it with one of the
 * two. A replica therefore starts with the later checks, and after a mismatch takes those that
 * follow the journal furthest (decision 0110). Modified under the run's lock.
 */
final class ValueCheckChoice {
  /** The first positions at which replay with one kind of checks is known to differ. */
  private static final class Mismatches {
    long blocking = Long.MAX_VALUE;
    long any = Long.MAX_VALUE;
  }

  private final Mismatches first = new Mismatches();
  private final Mismatches later = new Mismatches();
  private volatile boolean usesFirstChecks;

  boolean usesFirstChecks() {
    return usesFirstChecks;
  }

  /** Records a mismatch, and returns whether the run must be replayed with the other checks. */
  boolean onMismatch(long position, boolean blocks) {
    boolean usedFirstChecks = usesFirstChecks;
    Mismatches used = usedFirstChecks ? first : later;
    used.any = Math.min(used.any, position);
    if (blocks) {
      used.blocking = Math.min(used.blocking, position);
    }
    usesFirstChecks =
        first.blocking == later.blocking ? first.any > later.any : first.blocking > later.blocking;
    return usesFirstChecks != usedFirstChecks;
  }
}
