package io.raftoral.simulation.mutation;

import static java.lang.constant.ConstantDescs.CD_List;
import static java.lang.constant.ConstantDescs.CD_long;
import static java.lang.constant.ConstantDescs.CD_void;

import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;

/** Patches that let a copy of an entry count towards a quorum before it is durable. */
final class EarlyApplyPatches {
  private static final String RAFT = "io.raftoral.raft.";
  private static final ClassDesc LOOP = ClassDesc.of(RAFT + "driver.GroupLoop");
  private static final ClassDesc DRIVER = ClassDesc.of(RAFT + "driver.DriverContext");
  private static final ClassDesc READY = ClassDesc.of(RAFT + "Ready");

  private EarlyApplyPatches() {}

  /** The leader handles its own acknowledgement directly, instead of sending it to the outbox. */
  static Patch leaderAcknowledgesAtOnce() {
    return new Patch.Rewrites(
        RAFT + "Leader",
        "append",
        "send",
        (code, _) ->
            code.aload(0)
                .swap()
                .invokevirtual(
                    ClassDesc.of(RAFT + "Leader"),
                    "step",
                    MethodTypeDesc.of(CD_void, ClassDesc.of(RAFT + "message.Message")))
                .pop());
  }

  /** A Ready with entries to apply sends its acknowledgements without waiting for the disk. */
  static Patch followerAcknowledgesAppliedEntries() {
    return new Patch.Rewrites(
        RAFT + "driver.GroupLoop",
        "processReady",
        "apply",
        (code, apply) ->
            code.with(apply)
                .aload(0)
                .getfield(LOOP, "driver", DRIVER)
                .aload(0)
                .getfield(LOOP, "id", CD_long)
                .aload(1)
                .invokevirtual(READY, "messagesAfterPersist", MethodTypeDesc.of(CD_List))
                .invokevirtual(DRIVER, "send", MethodTypeDesc.of(CD_void, CD_long, CD_List)));
  }
}
