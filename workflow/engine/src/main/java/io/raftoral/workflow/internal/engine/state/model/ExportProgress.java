package io.raftoral.workflow.internal.engine.state.model;

import java.util.List;
import java.util.stream.Stream;

/**
 * The replicated state of one exporter, which copies finished runs to an external system.
 *
 * @param attached whether the exporter is active, which keeps unexported runs from being deleted
 * @param watermark all runs before this position have been exported or skipped
 * @param skipped the runs from the watermark on that an operator has skipped
 */
public record ExportProgress(
    boolean attached, ExportPosition watermark, List<ExportPosition> skipped) {
  /** The state of a new exporter. */
  public static final ExportProgress INITIAL =
      new ExportProgress(true, ExportPosition.START, List.of());

  /** The limit on skipped runs that the watermark has not passed yet. */
  public static final int MAX_SKIPPED = 1_000;

  /** Returns the names of the exporters that any of these nodes has announced. */
  public static List<String> announcedBy(Stream<Command.NodeTypes> nodes) {
    return nodes.flatMap(node -> node.announcement().exporters().stream()).distinct().toList();
  }

  /** Whether the exporter has yet to export the run at this position. */
  public boolean needs(ExportPosition run) {
    return attached && !run.isBefore(watermark) && !skipped.contains(run);
  }

  public ExportProgress withAttached(boolean changed) {
    return new ExportProgress(changed, watermark, skipped);
  }

  public ExportProgress withWatermark(ExportPosition changed) {
    return new ExportProgress(
        attached, changed, skipped.stream().filter(run -> !run.isBefore(changed)).toList());
  }

  public ExportProgress withSkipped(ExportPosition run) {
    return new ExportProgress(
        attached, watermark, Stream.concat(skipped.stream(), Stream.of(run)).toList());
  }
}
