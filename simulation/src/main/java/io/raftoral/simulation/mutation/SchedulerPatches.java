package io.raftoral.simulation.mutation;

import java.lang.classfile.Opcode;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;

/**
 * Patches for those {@link PlantedBug}s of the cooperative scheduler that insert new bytecode. That
 * scheduler runs one branch of a workflow at a time; the running branch has the <i>turn</i>.
 */
final class SchedulerPatches {
  private static final String ENGINE = "io.raftoral.workflow.internal.engine.";
  private static final ClassDesc BRANCH = ClassDesc.of(ENGINE + "replica.Branch");
  private static final ClassDesc JOURNAL = ClassDesc.of(ENGINE + "replica.BranchJournal");
  private static final ClassDesc TURN = ClassDesc.of(ENGINE + "replica.BranchTurn");

  private SchedulerPatches() {}

  /** Calls {@code branch.requireTurn().yieldToOthers()} after waiting for capacity. */
  static Patch backpressureYields() {
    return new Patch.Rewrites(
        ENGINE + "replica.BranchJournal",
        "produce",
        "parkUntil",
        (code, park) ->
            code.with(park)
                .aload(0)
                .getfield(JOURNAL, "branch", BRANCH)
                .invokevirtual(BRANCH, "requireTurn", MethodTypeDesc.of(TURN))
                .invokevirtual(TURN, "yieldToOthers", ConstantDescs.MTD_void));
  }

  /** Evaluates conditions only if the branch that yields belongs to a handler. */
  static Patch conditionsFollowOnlyHandlers() {
    return new Patch.Rewrites(
        ENGINE + "replica.Turns",
        "passOn",
        "grantToCondition",
        (code, call) ->
            code.dup()
                .invokevirtual(TURN, "handler", MethodTypeDesc.of(TURN))
                .ifThenElse(
                    Opcode.IFNONNULL,
                    handler -> handler.with(call),
                    other -> other.pop2().iconst_0()));
  }

  /**
   * Builds a side effect's idempotency key from the journal position that the outcome would take
   * when the body starts.
   */
  static Patch keyUsesOutcomePosition() {
    String attempt = ENGINE + "operation.EffectAttempt";
    return new Patch.Rewrites(
        attempt,
        "key",
        "position",
        (code, _) ->
            code.getfield(ClassDesc.of(attempt), "branch", BRANCH)
                .invokevirtual(BRANCH, "journal", MethodTypeDesc.of(JOURNAL))
                .invokevirtual(JOURNAL, "position", MethodTypeDesc.of(ConstantDescs.CD_long))
                .lconst_1()
                .ladd());
  }
}
