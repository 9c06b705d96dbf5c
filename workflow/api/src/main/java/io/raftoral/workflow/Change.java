package io.raftoral.workflow;

import org.jspecify.annotations.Nullable;

/**
 * One committed assignment of a replicated variable; see {@link Watchable#watch}.
 *
 * @param <T> the type of the value
 * @param cursor an opaque, URL-safe string that resumes the watch after this assignment
 * @param restarted whether the run was restarted since the previous change. The values then begin
 *     again with the first one, so discard what was derived from earlier changes
 */
public record Change<T extends @Nullable Object>(T value, String cursor, boolean restarted) {
  /** The cursor that starts with the last assigned value of the newest run, if it has one. */
  public static final String LATEST = "latest";
}
