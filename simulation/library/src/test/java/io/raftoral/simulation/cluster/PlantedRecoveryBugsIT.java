package io.raftoral.simulation.cluster;

import static java.lang.constant.ConstantDescs.CD_Object;
import static java.lang.constant.ConstantDescs.CD_boolean;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.proto.v1.WorkflowProto.RecoveryState;
import java.lang.classfile.CodeBuilder;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Shows that the tests of the hold and the standby can fail, by changing the results of calls. */
class PlantedRecoveryBugsIT {

  private static final String GENERATED =
      "GeneratedRestoresTest#everyWorkflowPaysExactlyOnceOrStaysHeld";
  private static final int SEEDS = 6;

  /**
   * Inserts code after the calls of {@code callee} in the methods whose names contain {@code
   * method}.
   */
  private record Change(
      String className, String method, String callee, Consumer<CodeBuilder> after) {
    /** Makes the calls return false. */
    Change(String className, String method, String callee) {
      this(className, method, callee, code -> code.pop().iconst_0());
    }

    PatchingLoader.CallPatch toPatch() {
      return new PatchingLoader.CallPatch(
          className, method, callee, (code, call) -> after.accept(code.with(call)));
    }
  }

  @Test
  void theHoldMissesNewIds() throws ReflectiveOperationException {
    // Variable 3 is the reason for starting the replica.
    ClassDesc reason =
        ClassDesc.of("io.raftoral.workflow.internal.engine.lifecycle.Runs$StartReason");
    assertThat(
            failure(
                GENERATED,
                new Change(
                    "Runs",
                    "startReplica",
                    "covers",
                    code ->
                        code.aload(3)
                            .getstatic(reason, "CREATED", reason)
                            .invokevirtual(
                                CD_Object, "equals", MethodTypeDesc.of(CD_boolean, CD_Object))
                            .iconst_1()
                            .ixor()
                            .iand())))
        .contains("executed while");
  }

  @Test
  void aRestartClearsTheHeldIds() throws ReflectiveOperationException {
    ClassDesc state = ClassDesc.of(RecoveryState.class.getName());
    ClassDesc builder = state.nested("Builder");
    Consumer<CodeBuilder> forget =
        code ->
            code.invokevirtual(state, "toBuilder", MethodTypeDesc.of(builder))
                .invokevirtual(builder, "clearHeldIds", MethodTypeDesc.of(builder))
                .invokevirtual(builder, "build", MethodTypeDesc.of(state));
    assertThat(failure(GENERATED, new Change("Hold", "<init>", "recovery", forget)))
        .contains("executed while held");
  }

  @Test
  void aHeldRunExpiresAsInSafeMode() throws ReflectiveOperationException {
    assertThat(
            failure(
                "HoldTest#aHeldRunDoesNotTimeOut",
                new Change("Runs", "startReplica", "covers"),
                new Change("RunHost", "spawn", "tryAdmit")))
        .contains("a is TIMED_OUT");
  }

  @Test
  void newRunsReuseLostNumbers() throws ReflectiveOperationException {
    assertThat(
            failure(
                "HoldTest#restoresOfOneBackupShareNoKeyAndNoId",
                new Change("Restores", "skipLostRunNumbers", "getAllHeld")))
        .contains("duplicate");
  }

  @Test
  void queuesDispatchDuringTheHold() throws ReflectiveOperationException {
    assertThat(
            failure(
                "HoldTest#queuesKeepTheirRateAndTimeoutsAcrossTheHold",
                new Change("QueueState", "dispatch", "getAllHeld")))
        .containsAnyOf("a is COMPLETED", "expected: 2L");
  }

  @Test
  void aStandbyGetsTypeSlots() throws ReflectiveOperationException {
    assertThat(
            failure(
                "StandbyTest#aStandbyGetsNoSlotEvenIfNoOtherNodeHasTheType",
                // A standby requests no lease, and the leader does not count it as a member.
                new Change("Ownership", "", "isStandby"),
                new Change("ClusterCapabilities", "lambda", "isStandby")))
        .contains("[the owners]");
  }

  @Test
  void aStandbyDelaysRollouts() throws ReflectiveOperationException {
    assertThat(
            failure(
                "StandbyTest#aStandbyThatIsDownDelaysNoNewTypeOrMarker",
                new Change("DeploymentState", "", "isStandby")))
        .contains("but was: \"old\"");
  }

  private static String failure(String test, Change... changes)
      throws ReflectiveOperationException {
    return failure(test, Stream.of(changes).map(Change::toPatch).toList());
  }

  /** Runs {@code Class#method} of this package on patched classes, and returns its failure. */
  static String failure(String test, List<PatchingLoader.CallPatch> patches)
      throws ReflectiveOperationException {
    String[] name = test.split("#", -1);
    Class<?> type =
        new PatchingLoader(patches).loadClass("io.raftoral.simulation.cluster." + name[0]);
    Constructor<?> constructor = type.getDeclaredConstructor();
    Method method =
        Stream.of(type.getDeclaredMethods())
            .filter(each -> each.getName().equals(name[1]))
            .findFirst()
            .orElseThrow();
    constructor.setAccessible(true);
    method.setAccessible(true);
    try {
      for (long seed = 1; seed <= SEEDS; seed++) {
        method.invoke(
            constructor.newInstance(),
            Collections.nCopies(method.getParameterCount(), seed).toArray());
      }
      return "the bug was not found";
    } catch (InvocationTargetException failed) {
      return String.valueOf(failed.getCause());
    }
  }
}
