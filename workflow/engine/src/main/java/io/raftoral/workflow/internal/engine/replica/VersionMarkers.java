package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.internal.engine.cluster.Deployments;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import java.util.HashSet;
import org.jspecify.annotations.Nullable;

/** Replays and decides the version markers of one branch. Confined to the branch's thread. */
public final class VersionMarkers {
  /** Indicates that no version marker is recorded. */
  public static final int NO_VERSION = -1;

  private final Branch branch;
  private final BranchJournal journal;
  private final JournalReader reader;
  private final RunHost host;
  private final RunServices services;

  public VersionMarkers(Branch branch) {
    this.branch = branch;
    journal = branch.journal();
    reader = journal.reader();
    host = branch.incarnation().host();
    services = branch.services();
  }

  /**
   * Replays the next position if it is the version marker that {@code operation} asks for.
   *
   * @return the version; 0 if another outcome is recorded, because the run passed this point before
   *     the code changed; {@link #NO_VERSION} if nothing is recorded, and the caller must {@link
   *     #chooseVersion}
   */
  public int replayVersion(Operation.MarkVersion operation) {
    if (journal.isPastHandlerEnd() || host.isProbe() && isPastMarkerAtEnd(operation)) {
      return 0;
    }
    journal.replayOutOfTurnBefore(next ->
        next == null
            ? chooseVersion(operation) > 0
            : next instanceof Outcome.VersionMarked marker
                && marker.changeId().equals(operation.changeId()));
    if (!journal.awaitEntryOrActive(true)) {
      return NO_VERSION;
    }
    boolean isMarker =
        journal.isOwn(reader.next())
            && reader.next().outcome() instanceof Outcome.VersionMarked next
            && next.changeId().equals(operation.changeId());
    return isMarker && journal.replayEntry(operation) instanceof Outcome.VersionMarked marked
        ? marked.version()
        : 0;
  }

  /**
   * Chooses the version of a change at the end of the journal; see {@link
   * Deployments#activeVersion}.
   *
   * <p>The answer 0 is not recorded, so that code without the marker can follow the run. Replay
   * arrives at it again, because the previous outcome is applied before the answer is given, and so
   * before any later rollout completes.
   */
  public int chooseVersion(Operation.MarkVersion operation) {
    MarkerAnswers.Range earlier = earlierVersion(operation);
    if (earlier != null) {
      if (earlier.oldest() != earlier.newest()) {
        branch
            .incarnation()
            .warn(
                RunWarning.CODE,
                "earlier branches took different paths at change \""
                    + operation.changeId()
                    + "\", and later code takes the newer one; check that no step was repeated or skipped. A marker before the fork gives all branches one answer");
      }
      warnIfOutdated(operation, earlier.newest());
      return Math.min(earlier.newest(), operation.newest());
    }
    int version =
        activeVersion(
            operation,
            reader.lastOutcomeMs() == JournalReader.JUST_NOW
                ? Deployments.NOW
                : reader.lastOutcomeMs());
    if (version < operation.newest() && reader.lastOutcomeMs() == JournalReader.JUST_NOW) {
      journal.awaitOutputCommit();
      return activeVersion(operation, Deployments.NOW);
    }
    if (version < operation.newest() && host.info().origin().queued() != null) {
      return activeVersion(
          operation, Math.max(reader.lastOutcomeMs(), services.reader().dispatchedMs(host.info())));
    }
    return version;
  }

  /**
   * Whether the journal ends here and the owner skips the marker. A probe must see that such a run
   * needs the old code. A shadow waits for the next entry instead, because its head may lag behind
   * the rollouts that it compares with.
   */
  private boolean isPastMarkerAtEnd(Operation.MarkVersion operation) {
    MarkerAnswers.Range earlier = earlierVersion(operation);
    if (earlier != null) {
      return earlier.newest() == 0 && journal.nextPosition() <= journal.position() + 1;
    }
    return journal.nextPosition() <= journal.position() + 1
        && !services.reader().isQueued(host.info())
        && activeVersion(
                operation,
                Math.max(reader.lastOutcomeMs(), services.reader().dispatchedMs(host.info())))
            == 0;
  }

  /**
   * The answer that another branch has received, which the owner repeats; or null. Each branch
   * still records its own, so replay does not depend on this rule.
   */
  private MarkerAnswers.@Nullable Range earlierVersion(Operation.MarkVersion operation) {
    return branch.scope().markerAnswers().find(operation.changeId());
  }

  /** Warns if a repeated marker, as in a loop, keeps a run from taking a deployed change. */
  public void warnIfOutdated(Operation.MarkVersion operation, int version) {
    if (version < operation.newest()
        && !journal.outdatedChanges.contains(operation.changeId())
        && journal.isLive()
        && version < activeVersion(operation, Deployments.NOW)) {
      journal.outdatedChanges = new HashSet<>(journal.outdatedChanges);
      journal.outdatedChanges.add(operation.changeId());
      branch
          .incarnation()
          .warn(
              RunWarning.CODE,
              "the run stays on the old code path of change \""
                  + operation.changeId()
                  + "\", because it first passed that marker before the change was deployed."
                  + " A loop takes the change after continueAsNew");
    }
  }

  private int activeVersion(Operation.MarkVersion operation, long lastEventMs) {
    return services
        .capabilities()
        .deployments()
        .activeVersion(host.info(), operation.changeId(), operation.newest(), lastEventMs);
  }
}
