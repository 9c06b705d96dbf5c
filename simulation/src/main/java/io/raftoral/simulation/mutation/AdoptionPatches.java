package io.raftoral.simulation.mutation;

import java.lang.classfile.CodeBuilder;
import java.lang.classfile.Opcode;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;
import java.util.function.Consumer;

/**
 * Conditional bytecode patches for the {@link PlantedBug}s in worker tasks. <i>Adoption</i> means
 * that a run's new owner takes over a task that a worker is already executing.
 */
final class AdoptionPatches {
  private static final String OPERATION = "io.raftoral.workflow.internal.engine.operation.";
  private static final String ATTEMPT = OPERATION + "AttemptRunner";
  private static final String RESIDENCY = "io.raftoral.workflow.internal.engine.replica.Residency";

  private AdoptionPatches() {}

  /**
   * Makes the new owner offer an at-most-once task again, ignoring its recorded intent, after the
   * adopted execution was lost for this reason.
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
      answersOnceABodyHasRun("runWhenWorkerIsFree", "hasIntent", code -> code.pop().iconst_0()),
      answersOnceABodyHasRun(
          "run", "acquireExecutionRight", code -> code.pop2().pop().pop2().iconst_1())
    };
  }

  private static Patch answersOnceABodyHasRun(
      String method, String callee, Consumer<CodeBuilder> answer) {
    ClassDesc outcomes = ClassDesc.of(OPERATION + "AttemptOutcomes");
    return new Patch.Rewrites(
        ATTEMPT,
        method,
        callee,
        (code, call) ->
            code.aload(0)
                .getfield(ClassDesc.of(ATTEMPT), "outcomes", outcomes)
                .invokevirtual(
                    outcomes, "body", MethodTypeDesc.of(ClassDesc.of(OPERATION + "BodyExecution")))
                .ifThenElse(Opcode.IFNONNULL, answer::accept, correct -> correct.with(call)));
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
                    "hasEvictedSteps",
                    MethodTypeDesc.of(ConstantDescs.CD_boolean))
                .ifThenElse(planted -> planted.pop2(), correct -> correct.with(call)));
  }
}
