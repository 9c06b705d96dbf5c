package io.raftoral.workflow;

import java.time.Instant;
import java.util.Collection;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Resumes the workflows of a cluster after {@link NodeBuilder#restore}. Every method may be
 * repeated after a failure. Thread-safe.
 *
 * <p>A <i>held</i> workflow accepts starts and messages, but executes no code and does not time
 * out. The hold belongs to the workflow ID, so it also covers runs that start or restart later. A
 * resumed workflow cannot be held again.
 */
public interface ClusterRecovery {
  /**
   * The state of the recovery.
   *
   * @param allHeld whether every workflow is held; queues, schedules and retention then wait too
   * @param heldIds the number of {@linkplain ClusterRecovery#heldIds individually held IDs}
   * @param stateTime the time of the restored state, after which changes were lost; null if the
   *     cluster was never held
   * @param firstLostRun the first run number that the restored state had not assigned; 0 if the
   *     cluster was never held
   * @param originalGone whether {@link #confirmOriginalGone} was called since the last restore
   */
  record Status(
      boolean allHeld,
      long heldIds,
      @Nullable Instant stateTime,
      long firstLostRun,
      boolean originalGone) {}

  /** Returns the state, reflecting everything acknowledged before the call. */
  Status status();

  /** Streams the IDs that stay held until they are passed to {@link #resume}. */
  Stream<String> heldIds();

  /**
   * Resumes all workflows except these IDs and the current {@link #heldIds}. The IDs need not have
   * runs. Timers and timeouts keep their deadlines, so overdue ones fire immediately, and schedules
   * may skip overdue times. Check {@link RunActivity#until}, which is a held run's deadline, and
   * {@link ScheduleDescription#next} first.
   *
   * @throws RefusedException with code {@code BAD_REQUEST} if one of the IDs is not held
   */
  void resumeExcept(Collection<String> workflowIds);

  /**
   * Resumes workflows that {@link #resumeExcept} has left held. Ignores other IDs.
   *
   * @throws RefusedException with code {@code BAD_REQUEST} while all workflows are held
   */
  void resume(Collection<String> workflowIds);

  /**
   * Confirms that the cluster from which the backup was taken will never run again. This cluster
   * may then delete the unused objects that the original wrote to the payload store.
   */
  void confirmOriginalGone();
}
