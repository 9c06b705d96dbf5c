package io.raftoral.workflow.internal.engine.limiter;

import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The side effects of this process that wait for cached permits of one queue and priority, in
 * arrival order.
 *
 * <p>While the queue is full, most effects get their permit from the preceding effect, so a request
 * to the group would be wasted. Only the first effects send one, one request per {@value
 * #BATCH_SIZE} waiting effects, and each granted permit serves a batch of that size. The other
 * effects <i>defer</i> their requests. When an effect with a pending request is passed a permit,
 * the first deferred effect <i>inherits</i> the request. Each process's share of the replicated
 * queue thus matches its share of the waiting effects.
 *
 * <p>An effect that has waited for {@link #MAX_DEFERRAL_NANOS} sends its request, or reports that
 * it has inherited one, so that it becomes visible in the replicated queue.
 *
 * <p>Effects are identified by the numbers that {@link EffectPermits} assigns. All state is guarded
 * by its lock.
 */
final class WaitingEffects {
  /** The number of effects that share one request. */
  static final int BATCH_SIZE = 16;

  static final long MAX_DEFERRAL_NANOS = 250_000_000;

  /** The operations that {@link EffectPermits} performs on waiting effects. */
  interface Effects {
    /** Returns whether the effect with this number is still waiting. */
    boolean isWaiting(long number);

    /** Sends the request of a deferred effect, under a new number. */
    void sendRequest(long number);

    /** Reports to the group which effect has inherited a request. */
    void reportInheritor(long request);

    /** Gives a deferred effect the number of a pending request. */
    void inheritRequest(long inheritor, long request);
  }

  private final Effects effects;

  // Oldest first. Both may contain effects that are no longer waiting.
  private final ArrayDeque<Long> requested = new ArrayDeque<>();
  private final ArrayDeque<Deferred> deferred = new ArrayDeque<>();

  /** For each inherited request, when its current effect began to wait. */
  private final Map<Long, Long> inherited = new LinkedHashMap<>();

  private record Deferred(long number, long sinceNanos) {}

  WaitingEffects(Effects effects) {
    this.effects = effects;
  }

  /** Records that an effect has sent a request. */
  void onRequestSent(long number) {
    dropStaleHeads();
    requested.add(number);
  }

  /**
   * Defers the request of an effect whose queue is full. Sends the oldest deferred request if too
   * few are pending.
   */
  void defer(long number, long nowNanos) {
    deferred.add(new Deferred(number, nowNanos));
    requestIfTooFew();
  }

  /** Sends the oldest deferred request if the pending requests do not cover all waiting effects. */
  void requestIfTooFew() {
    dropStaleHeads();
    if (deferred.size() > requested.size() * (BATCH_SIZE - 1)) {
      requestIfWaiting(deferred.removeFirst().number());
    }
  }

  /**
   * Sends two deferred requests, for a queue that has no waiters and an unknown free capacity. The
   * number of requests thus doubles with each commit until the queue is full.
   *
   * @return whether any request is still deferred
   */
  boolean rampUpRequests() {
    for (int i = 0; i < 2; i++) {
      dropStaleHeads();
      if (!deferred.isEmpty()) {
        requestIfWaiting(deferred.removeFirst().number());
      }
    }
    return !deferred.isEmpty();
  }

  /**
   * Returns the number of the effect that is next to receive a cached permit, or {@link
   * PermitCache#NONE}.
   */
  long first() {
    dropStaleHeads();
    return !requested.isEmpty()
        ? requested.getFirst()
        : !deferred.isEmpty() ? deferred.getFirst().number() : PermitCache.NONE;
  }

  /**
   * Offers the request of the first effect, which has received a cached permit, to the oldest
   * deferred effect.
   *
   * @return false if no effect needs the request
   */
  boolean transferRequest(long request) {
    dropStaleHeads();
    inherited.remove(request);
    if (deferred.isEmpty() || requested.size() > 2 * Math.ceilDiv(deferred.size(), BATCH_SIZE)) {
      return false;
    }
    Deferred inheritor = deferred.removeFirst();
    effects.inheritRequest(inheritor.number(), request);
    requested.add(request);
    inherited.put(request, inheritor.sinceNanos());
    return true;
  }

  /** Makes the effects that have waited for {@link #MAX_DEFERRAL_NANOS} visible to the group. */
  void publishOverdue(long nowNanos) {
    for (long request : List.copyOf(inherited.keySet())) {
      if (!effects.isWaiting(request)) {
        inherited.remove(request);
      } else if (nowNanos - inherited.getOrDefault(request, nowNanos) >= MAX_DEFERRAL_NANOS) {
        inherited.remove(request);
        effects.reportInheritor(request);
      }
    }
    while (!deferred.isEmpty()
        && nowNanos - deferred.getFirst().sinceNanos() >= MAX_DEFERRAL_NANOS) {
      requestIfWaiting(deferred.removeFirst().number());
    }
  }

  /**
   * Returns whether at least a full batch is deferred, counting effects that may have stopped
   * waiting.
   */
  boolean hasFullBatch() {
    return deferred.size() >= BATCH_SIZE;
  }

  /** Returns whether any waiting effect may be missing from the replicated queue. */
  boolean hasUnpublished() {
    return !deferred.isEmpty() || !inherited.isEmpty();
  }

  /** Sends all deferred requests, because permits no longer serve batches. */
  void sendAllDeferred() {
    while (!deferred.isEmpty()) {
      requestIfWaiting(deferred.removeFirst().number());
    }
  }

  private void requestIfWaiting(long number) {
    if (effects.isWaiting(number)) {
      effects.sendRequest(number);
    }
  }

  private void dropStaleHeads() {
    while (!requested.isEmpty() && !effects.isWaiting(requested.getFirst())) {
      requested.removeFirst();
    }
    while (!deferred.isEmpty() && !effects.isWaiting(deferred.getFirst().number())) {
      deferred.removeFirst();
    }
  }

  /** Removes the requests of effects that no longer wait. Returns whether nothing remains. */
  boolean prune() {
    requested.removeIf(number -> !effects.isWaiting(number));
    return requested.isEmpty() && !hasUnpublished();
  }
}
