package io.raftoral.workflow.internal.wire;

import io.raftoral.proto.v1.WorkflowProto;
import org.jspecify.annotations.Nullable;

/**
 * A node's process, which can own workflows. A restarted node is a different holder, because it has
 * lost its in-memory state.
 *
 * @param node the Raft node ID
 * @param life the process generation, which increases with each restart
 */
public record Holder(long node, long life) {
  /** The placeholder for no owner. */
  public static final Holder NOBODY = new Holder(0, 0);

  /**
   * Written by hand, because thousands of holders are compared and the generated method is slow
   * before JIT compilation.
   */
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Holder that && node == that.node && life == that.life;
  }

  @Override
  public int hashCode() {
    return 31 * Long.hashCode(node) + Long.hashCode(life);
  }

  /** Converts this holder to protobuf. */
  public WorkflowProto.Holder encode() {
    return WorkflowProto.Holder.newBuilder().setNode(node).setLife(life).build();
  }

  /** Converts a holder from protobuf. */
  public static Holder decode(WorkflowProto.Holder holder) {
    return new Holder(holder.getNode(), holder.getLife());
  }
}
