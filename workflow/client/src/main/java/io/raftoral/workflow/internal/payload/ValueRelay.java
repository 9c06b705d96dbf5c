package io.raftoral.workflow.internal.payload;

import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Transfers large values through a node, for a process that cannot use the payload store itself: it
 * has none, has the wrong one, or lacks the cluster's keys. Methods may block, and report failures
 * like those of the store.
 */
public interface ValueRelay {
  /**
   * What the cluster requires of an upload.
   *
   * @param tag see {@link LargeValues#tag}
   * @param encrypted whether the nodes must encrypt what the caller does not
   * @param maxValueBytes 0 if the cluster has no payload store
   * @param relay whether the caller's store may be the wrong one, because the node's is
   */
  record UploadPolicy(String tag, boolean encrypted, int maxValueBytes, boolean relay) {
    /** Returns the policy of a cluster that has not stated one. */
    public static UploadPolicy unknown(String workflowId) {
      return new UploadPolicy(LargeValues.tag("", workflowId), false, 0, false);
    }
  }

  UploadPolicy policy(String workflowId);

  /** Whether all uploads must be relayed, and all downloads that fail locally. Does not block. */
  boolean replacesStore();

  /** Whether this process is a node, which verifies its store and proposes references itself. */
  default boolean isMember() {
    return false;
  }

  /**
   * Returns the limits for a process without a store; null to send values inline. Does not block.
   */
  default @Nullable Limits limits() {
    return null;
  }

  /** The JSON sizes above which a value is relayed, and above which it is rejected. */
  record Limits(int thresholdBytes, int maxValueBytes) {}

  /** Stores a value, and returns its encoded reference. */
  byte[] upload(String tag, byte[] json, boolean temporary, UnaryOperator<byte[]> seal);

  /** Returns an object, without decrypting it. */
  byte[] download(String what, ValueReference reference);
}
