package io.raftoral.workflow;

import java.util.Optional;

/**
 * Reports heartbeats and progress from a long-running side effect; see {@link
 * EffectContext#progress()}. This interface is thread-safe.
 */
public interface EffectProgress {
  /** An instance that discards all reports. */
  EffectProgress NONE =
      new EffectProgress() {
        @Override
        public void report(Object progress) {
          // Reports go nowhere.
        }

        @Override
        public <P> Optional<P> last(Class<P> type) {
          return Optional.empty();
        }
      };

  /**
   * Records a heartbeat together with progress from which a later attempt can resume. Returns
   * immediately. Of several reports in quick succession, only the latest is stored. A value that
   * exceeds the payload limit or does not survive a JSON round trip is logged and counts only as a
   * heartbeat, because throwing would cause completed work to be repeated.
   *
   * @param progress a value that survives a JSON round trip
   */
  void report(Object progress);

  /**
   * Returns the latest progress reported by this or an earlier attempt, on any node. After a
   * failure, the most recent reports may be missing.
   */
  <P> Optional<P> last(Class<P> type);

  /** Returns the latest progress as a generic type; see {@link #last(Class)}. */
  default <P> Optional<P> last(TypeRef<P> type) {
    return Optional.empty();
  }
}
