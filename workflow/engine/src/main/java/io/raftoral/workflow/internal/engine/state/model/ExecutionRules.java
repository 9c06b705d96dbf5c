package io.raftoral.workflow.internal.engine.state.model;

import io.raftoral.workflow.internal.base.RecordedRule;

/**
 * The execution rules that are fixed when a run starts, because its journal can only be replayed
 * under the rules that wrote it. A restart that copies entries keeps them.
 *
 * @param cooperative whether its branches and handlers take turns and share the main journal
 * @param recordedEdition its edition, or {@link #BEFORE_EDITIONS}
 * @param journalFormat the format in which the journal was started; 0 before format 7
 */
public record ExecutionRules(boolean cooperative, int recordedEdition, int journalFormat) {
  /** The recorded edition of a journal that was started before format 6. */
  public static final int BEFORE_EDITIONS = 0;

  /** Whether a run that starts with these rules in {@code runFormat} has a rule. */
  public boolean has(RecordedRule rule, int runFormat) {
    return rule.appliesTo(edition(), runFormat, knownJournalFormat());
  }

  /** Returns the format in which the journal was started, or 0 if that was before format 6. */
  int knownJournalFormat() {
    // Format 6 recorded an edition, but no journal format.
    return recordedEdition == BEFORE_EDITIONS ? 0 : Math.max(6, journalFormat);
  }

  /** Returns the run's edition. */
  public int edition() {
    return Math.max(1, recordedEdition);
  }
}
