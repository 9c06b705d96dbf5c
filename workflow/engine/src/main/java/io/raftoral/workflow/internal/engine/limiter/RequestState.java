package io.raftoral.workflow.internal.engine.limiter;

/**
 * The state of a side effect's request for a queue permit.
 *
 * <p>The usual path is {@link #NEW}, {@link #REQUESTED}, {@link #GRANTED}, {@link #RUNNING}, {@link
 * #CLOSED}. With the {@link PermitCache}, a request may skip {@code REQUESTED}, or wait as {@link
 * #DEFERRED} or {@link #INHERITED}. A request that the group has rejected, revoked or forgotten
 * returns to {@code REQUESTED} under a new number.
 */
enum RequestState {
  /** The request has no number yet. */
  NEW,

  /** The effect waits for a cached permit and has sent no request: see {@link WaitingEffects}. */
  DEFERRED,

  /** The effect has sent a request and waits for the response. */
  REQUESTED,

  /**
   * The effect waits for the response to a request that another effect sent and no longer needs.
   */
  INHERITED,

  /** The queue is missing, full or draining. The request is repeated after a delay. */
  REJECTED,

  /**
   * The effect has a permit, and its body has not started. The permit may still need a confirming
   * heartbeat.
   */
  GRANTED,

  /** The body has started. It continues even if the permit is revoked. */
  RUNNING,

  /** The body has returned, and the permit is idle in the cache. */
  CACHED,

  /**
   * The permit was released or passed on, or the request was withdrawn or taken over by a rebuilt
   * run.
   */
  CLOSED;

  boolean canBecome(RequestState next) {
    return switch (next) {
      case NEW -> false;
      case DEFERRED -> this == NEW;
      case INHERITED -> this == DEFERRED;
      case REQUESTED, GRANTED -> this == NEW || isBeforeStart();
      case REJECTED -> this == REQUESTED || this == INHERITED || this == REJECTED;
      // Not only from GRANTED: the permit may be revoked between the effect's last check and its
      // start.
      case RUNNING -> isBeforeStart();
      case CACHED -> this == RUNNING;
      case CLOSED -> this != CLOSED;
    };
  }

  /** Whether the effect still needs a permit. */
  boolean isWaiting() {
    return this == DEFERRED || this == REJECTED || awaitsResponse();
  }

  /** Whether the group has the request, or will have it, and has not decided on it. */
  boolean awaitsResponse() {
    return this == REQUESTED || this == INHERITED;
  }

  /**
   * Whether the effect is waiting or has a permit that it has not used. Such a request can be
   * replaced or resumed.
   */
  boolean isBeforeStart() {
    return this == GRANTED || isWaiting();
  }

  boolean holdsPermit() {
    return this == GRANTED || this == RUNNING || this == CACHED;
  }
}
