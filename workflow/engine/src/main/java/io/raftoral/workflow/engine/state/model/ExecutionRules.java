package io.raftoral.workflow.engine.state.model;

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

  /** Whether the run has the corrections of format 6, which apply to both editions. */
  public boolean hasCorrections() {
    return recordedEdition != BEFORE_EDITIONS;
  }

  /** Whether the run follows edition 2. It is then cooperative. */
  public boolean isEdition2() {
    return recordedEdition >= 2;
  }

  /** Returns the run's edition, which may be older than the one that the deployed code declares. */
  public int edition() {
    return Math.max(1, recordedEdition);
  }
}
