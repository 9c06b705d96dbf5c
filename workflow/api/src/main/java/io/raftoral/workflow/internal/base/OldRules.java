package io.raftoral.workflow.internal.base;

/**
 * The rules of an older release, which Raftoral's own tests give to new runs in order to produce
 * that release's journals. A node refuses them unless it checks its invariants, as only those tests
 * do.
 *
 * @param cooperative false for the {@code THREADS} scheduler
 * @param format the newest format that the runs record, although the cluster's may be newer
 */
public record OldRules(int edition, boolean cooperative, int format) {
  private static final int CLUSTER_FORMAT = Integer.MAX_VALUE;

  /** Today's rules, which every application has. */
  public static final OldRules NONE = ofEdition(RecordedRule.CURRENT_EDITION);

  public static final OldRules THREADS = new OldRules(1, false, CLUSTER_FORMAT);
  public static final OldRules EDITION_1 = ofEdition(1);
  public static final OldRules EDITION_2 = ofEdition(2);

  /** Returns the rules of an edition, with the cooperative scheduler. */
  public static OldRules ofEdition(int edition) {
    return new OldRules(edition, true, CLUSTER_FORMAT);
  }

  /** Returns these rules in a format, which also limits the edition and the scheduler. */
  public OldRules inFormat(int older) {
    return new OldRules(edition, cooperative, older);
  }

  public boolean limitsFormat() {
    return format != CLUSTER_FORMAT;
  }
}
