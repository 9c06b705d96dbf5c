package io.raftoral.simulation.mutation;

import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;

/**
 * Conditional bytecode patches for the {@link PlantedBug}s in worker tasks. <i>Adoption</i> means
 * that a run's new owner takes over a task that a worker is already executing.
 */
final class AdoptionPatches {
  private static final String ATTEMPT = "io.raftoral.workflow.engine.operation.AttemptRunner";
  private static final String COUNTS =
      "io.raftoral.workflow.engine.operation.RunCounts$AttemptCounts";
  private static final String RESIDENCY = "io.raftoral.workflow.engine.replica.Residency";

  private AdoptionPatches() {}

  /**
   * Makes the new owner offer an at-most-once task again, ignoring its recorded intent, after the
   * adopted execution was lost for this reason. The patches test the {@code counts} field, because
   * it is set only once a task body has run.
   */
  static Patch[] offersAgainAfter(String reason) {
    MethodTypeDesc contains =
        MethodTypeDesc.of(ConstantDescs.CD_boolean, ClassDesc.of(CharSequence.class.getName()));
    return new Patch[] {
      new Patch.Rewrites(
          ATTEMPT,
          "adopt",
          "onAdoptedWorkerLost",
          (code, call) ->
              code.dup()
                  .ldc(reason)
                  .invokevirtual(ConstantDescs.CD_String, "contains", contains)
                  .ifThenElse(
                      planted -> planted.pop2().aconst_null(), correct -> correct.with(call))),
      new Patch.CallAnswersIfSet(ATTEMPT, "runWhenWorkerIsFree", "hasIntent", 0, "counts", COUNTS),
      new Patch.CallAnswersIfSet(ATTEMPT, "run", "acquireExecutionRight", 1, "counts", COUNTS)
    };
  }

  static Patch noAlarmForEvictedTasks() {
    return new Patch.Rewrites(
        RESIDENCY,
        "suspend",
        "setAlarm",
        (code, call) ->
            code.aload(0)
                .invokevirtual(
                    ClassDesc.of(RESIDENCY),
                    "hasEvictedTasks",
                    MethodTypeDesc.of(ConstantDescs.CD_boolean))
                .ifThenElse(planted -> planted.pop2(), correct -> correct.with(call)));
  }
}
