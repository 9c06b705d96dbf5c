package io.raftoral.workflow;

import java.time.Duration;
import java.time.Instant;

/**
 * A workflow type that is {@linkplain RaftoralClient#pauseType paused}, or whose held steps are
 * still being released.
 *
 * @param type the name of the workflow type
 * @param since when the pause began, in cluster time
 * @param heldSteps how many side effects and tasks wait because of the pause
 * @param isResuming whether the type has been resumed, so that the held steps are starting
 * @param rate how many held steps start per {@code period} while resuming; 0 for unlimited
 * @param period the period of the {@code rate}
 */
public record PausedType(
    String type, Instant since, long heldSteps, boolean isResuming, int rate, Duration period) {}
