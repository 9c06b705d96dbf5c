package io.raftoral.workflow.internal.engine.state.model;

/** A position in the order in which finished runs are exported: by end time, then by run number. */
public record ExportPosition(long endedMs, long run) implements Comparable<ExportPosition> {
  /** The position before all runs. */
  public static final ExportPosition START = new ExportPosition(0, 0);

  @Override
  public int compareTo(ExportPosition other) {
    return endedMs != other.endedMs
        ? Long.compare(endedMs, other.endedMs)
        : Long.compare(run, other.run);
  }

  public boolean isBefore(ExportPosition other) {
    return compareTo(other) < 0;
  }
}
