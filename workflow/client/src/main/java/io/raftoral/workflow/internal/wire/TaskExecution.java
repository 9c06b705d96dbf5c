package io.raftoral.workflow.internal.wire;

import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.EffectCounts;
import io.raftoral.workflow.EffectProgress;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One attempt of a task, as a node leases it to a worker.
 *
 * @param id the node's name, a random number, and a counter; see {@link #id(String, long, long)}
 * @param input JSON, sealed if values are encrypted
 * @param progress the latest progress of an earlier attempt, sealed like the input; empty if there
 *     is none
 * @param effect the attempt's keys and headers; its progress and counts are not sent
 * @param attemptKey the key that the effect's own progress would supply
 * @param counts the run's counters before this attempt
 * @param maxPayloadBytes the node's limit for the JSON of a result or of progress
 */
public record TaskExecution(
    String id,
    byte[] input,
    byte[] progress,
    EffectContext effect,
    String attemptKey,
    Map<String, Long> counts,
    int maxPayloadBytes) {
  /** The maximum length of an ID. */
  public static final int MAX_ID_LENGTH = 200;

  /** Returns an ID that no other execution has, even on a restarted node. */
  public static String id(String node, long random, long counter) {
    return node + "." + Long.toHexString(random) + "." + counter;
  }

  /** Returns the name of the node that issued an ID, or null if the string is not an ID. */
  public static @Nullable String nodeOf(String id) {
    int end = id.lastIndexOf('.', id.lastIndexOf('.') - 1);
    return id.length() <= MAX_ID_LENGTH && id.matches("[\\w.-]+\\.\\p{XDigit}+\\.\\d+")
        ? id.substring(0, end)
        : null;
  }

  /**
   * Returns whether a node has issued an ID. Faster than {@link #nodeOf}, because it does not
   * validate the ID.
   */
  public static boolean isIssuedBy(String id, String node) {
    return id.startsWith(node) && id.lastIndexOf('.', id.lastIndexOf('.') - 1) == node.length();
  }

  /** Returns a copy with another ID. */
  public TaskExecution withId(String changed) {
    return new TaskExecution(changed, input, progress, effect, attemptKey, counts, maxPayloadBytes);
  }

  /** Returns the attempt's context with a worker's own progress and counters. */
  public EffectContext effect(EffectProgress reporter, EffectCounts counters) {
    return new EffectContext(
        effect.workflowId(),
        effect.effect(),
        effect.attempt(),
        effect.idempotencyKey(),
        effect.operationKey(),
        effect.fencingToken(),
        effect.node(),
        reporter,
        effect.workflowType(),
        effect.headers(),
        effect.mayHaveBegun(),
        counters);
  }

  /** Returns an upper bound for the encoded size. */
  public long maxBytes() {
    long chars = id.length() + effect.workflowId().length() + 3L * attemptKey.length() + 512;
    for (Map.Entry<String, String> header : effect.headers().entrySet()) {
      chars += header.getKey().length() + header.getValue().length() + 4;
    }
    return input.length + progress.length + 3 * chars + 400L * counts.size();
  }
}
