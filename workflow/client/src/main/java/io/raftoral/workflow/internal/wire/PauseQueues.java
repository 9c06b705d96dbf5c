package io.raftoral.workflow.internal.wire;

import java.nio.charset.StandardCharsets;
import java.util.UUID;

/** Names the hidden queues in which the side effects of paused workflow types wait. */
public final class PauseQueues {
  /**
   * The prefix of all names. A request for this queue returns the paused types, each described as a
   * queue that has the type's name and was created when the pause began.
   */
  public static final String ALL = "#raftoral.pause:";

  private PauseQueues() {}

  /** Returns the name of a type's queue. The type's own name may be too long for a queue. */
  public static String nameOf(String type) {
    return ALL + UUID.nameUUIDFromBytes(type.getBytes(StandardCharsets.UTF_8));
  }

  public static boolean isPauseQueue(String name) {
    return name.startsWith(ALL);
  }
}
