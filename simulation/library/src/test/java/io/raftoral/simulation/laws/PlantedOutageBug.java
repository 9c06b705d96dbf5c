package io.raftoral.simulation.laws;

import static java.lang.constant.ConstantDescs.CD_String;
import static java.lang.constant.ConstantDescs.CD_boolean;
import static java.lang.constant.ConstantDescs.CD_long;

import io.raftoral.proto.v1.WorkflowProto.StepAction;
import io.raftoral.proto.v1.WorkflowProto.StepDecision;
import io.raftoral.proto.v1.WorkflowProto.StepState;
import io.raftoral.simulation.cluster.PatchingLoader;
import io.raftoral.simulation.cluster.PatchingLoader.CallPatch;
import io.raftoral.simulation.laws.OutageSearch.Violation;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.TypeKind;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The bugs that the payment search must find. Each has a <i>focus</i>: patterns that a program and
 * its scenario must contain. It saves time by skipping scenarios of the ordinary search, and adds
 * none. One copy of the engine contains all bugs, each behind a switch.
 */
@SuppressWarnings("ImmutableEnumChecker") // List.of
public enum PlantedOutageBug {
  TIMEOUT_ABANDONS_A_RETRYING_REFUND(
      "SAGA =TIMEOUT REFUND[^]]*DOWN[^]]*PT\\dH",
      returning(1, "engine.replica.RunDeadline", "collectFacts", "limitsCleanup"),
      returning(0, "engine.replica.Incarnation", "cleanupDelayedUntilMs", "cleanupDelayedUntilMs")),
  TIMEOUT_DISCARDS_A_RESULT(
      "DELAYED_MAIL.*=TIMEOUT", returning(1, "engine.operation.RunCode", "", "wasCutShort")),
  CHILD_OUTRUNS_AN_OVERDUE_PARENT(
      "PAY_IN_CHILD BLACKOUT.*=TIMEOUT",
      returning(0, "engine.replica.RunHost", "awaitOverdueAncestors", "mustWait")),
  ATTEMPT_STARTS_AFTER_THE_TOTAL_TIMEOUT(
      "TOTAL_TIMEOUT BLACKOUT|=RESTORE",
      returning(0, "engine.operation.AttemptRunner", "", "isPastFinalDeadline"),
      returning(0, "engine.operation.BodyExecution$Local", "", "isPastFinalDeadline")),
  CANCELLATION_INTERRUPTS_A_FINISHING_EFFECT(
      "^(?!PLAIN) SAGA =SLOW =CANCEL",
      skipping("engine.operation.BodyExecution$Local", "", "setFinishing")),
  CANCELLATION_INTERRUPTS_A_FINISHING_TASK(
      "^(?!PLAIN) SAGA.*PAY_ON_WORKER =SLOW =CANCEL|=TIMEOUT",
      skipping("engine.operation.RemoteBody", "setFinishing", "setFinishing")),
  NEW_OWNER_FORGETS_AN_EFFECT_IN_FLIGHT(
      "^(?!PLAIN) SAGA =SLOW =CANCEL.*=(FAILOVER|BLACKOUT|RESTORE)",
      returning(0, "engine.replica.BranchEffects", "", "mayHaveLostEffects")),
  COMPENSATING_CHILD_AWAITS_ITS_PARENT(
      "SAGA.*REFUND_IN_CHILD =TIMEOUT",
      returning(1, "engine.replica.RunHost", "start", "isCancelledWithParent"),
      returning(1, "engine.replica.AncestorDeadlines", "parentOf", "isCancelledWithParent"),
      returning(1, "engine.replica.AncestorDeadlines", "isAboutToTimeOut", "isUncancelled")),
  RETRY_CHANGES_THE_KEY(
      Focus.RETRIED_RUN + " ^\\w+..PAY",
      returning(0, "engine.operation.EffectAttempt", "<init>", "take")),
  SECOND_RETRY_LOSES_THE_KEY(
      Focus.RETRIED_RUN + " ^\\w+..PAY CHARGE[^]]*PT1H",
      returning(0, "engine.request.KeyInheritance", "keyOf", "recorded")),
  REFUNDED_STEP_INHERITS_ITS_KEY(
      Focus.RETRIED_RUN + " SAGA",
      skipping("restart.RestartPoint", "forRetry", "checkRetriedSteps")),
  NEXT_ITERATION_INHERITS_THE_KEY(
      Focus.RETRIED_RUN + " ^\\w+..PAY_TWICE",
      new CallPatch(
          "engine.operation.InheritedKeys",
          "take",
          "remove",
          (code, call) -> code.invokeinterface(call.owner().asSymbol(), "get", call.typeSymbol()))),
  POLICY_RETRIES_AN_UNCERTAIN_STEP(
      "AT_MOST_ONCE CHARGE[^]]*LOST_REPLY",
      returning(1, "engine.operation.RetryRules", "isRetryable", "provesNotExecuted"),
      returning(0, "engine.operation.EffectAttempt", "execute", "delivery")),
  OPERATOR_RETRIES_AN_UNCERTAIN_STEP(
      "^\\w+..PAY_AT_MOST_ONCE CHARGE[^]]*(LOST_REPLY|LATE) operator=(?!RESTARTS)",
      returning(0, "engine.request.FailedSteps", "isUnsafe", "getUnsafeFromMs"),
      returning(0, "engine.request.KeyInheritance", "keyOf", "failureKind"),
      returning(0, "engine.operation.EffectAttempt", "execute", "delivery")),
  RETRY_DOES_NOT_WAKE_THE_RUN(
      Focus.WAITING_STEP + " EAGER_SLEEP",
      skipping("engine.state.apply.Signals", "decideStep", "recordChangeAndWake")),
  NEW_OWNER_LOSES_THE_RETRY(
      Focus.WAITING_STEP + " AFTER_DECISION ^(?!.*EAGER_SLEEP)",
      new CallPatch(
          "engine.state.codec.RecordCodec",
          "",
          "getSteps",
          (code, call) ->
              code.with(call)
                  .invokestatic(
                      self(),
                      "withoutDecisions",
                      call.typeSymbol().insertParameterTypes(0, call.typeSymbol().returnType())))),
  OLD_FAIL_STEP_ENDS_A_LATER_WAIT(
      "SAGA.*PAY.*PAY GIVES_UP REFUND[^]]*DOWN[^]]*PT\\dH",
      new CallPatch(
          "engine.operation.BranchWaits$1",
          "poll",
          "getLimitsList",
          (code, call) ->
              code.invokestatic(
                  self(),
                  "limitsOfEndlessFailure",
                  call.typeSymbol().insertParameterTypes(0, call.owner().asSymbol())))),
  JITTER_OVERFLOWS_THE_UNLIMITED_BACKOFF(
      Focus.WAITING_STEP + " PAY_ON_WORKER",
      new CallPatch(
          "engine.operation.RetryRules",
          "applyRetryPolicy",
          "max",
          (code, call) ->
              code.with(call)
                  .aload(0)
                  .dup_x2()
                  .pop()
                  .ldc("key")
                  .invokevirtual(
                      ClassDesc.of("io.raftoral.workflow.internal.engine.operation.RetryRules"),
                      "addJitter",
                      MethodTypeDesc.of(CD_long, CD_long, CD_String))));

  private static final class Focus {
    static final String RETRIED_RUN =
        "^(?!WAITING) CHARGE[^]]*(LOST_REPLY|LATE)[^]]*M] operator=(?!RESTARTS)";
    static final String WAITING_STEP = "^WAITING CHARGE[^]]*M]";
  }

  private static final int SEEDS = 1_000;

  private static volatile String planted = "";

  private final List<Pattern> focus;
  private final List<CallPatch> patches;

  PlantedOutageBug(String focus, CallPatch... patches) {
    this.focus = Stream.of(focus.split(" ")).map(Pattern::compile).toList();
    this.patches = List.of(patches);
  }

  /** Returns the loader of the engine that has the bugs. Fails if a patch no longer applies. */
  static ClassLoader plantAll() throws ClassNotFoundException {
    List<CallPatch> all =
        Stream.of(values()).flatMap(bug -> bug.patches.stream().map(bug::switched)).toList();
    ClassLoader loader = new PatchingLoader(all);
    for (CallPatch patch : all) {
      Class.forName("io.raftoral.workflow.internal." + patch.className(), true, loader);
    }
    return loader;
  }

  /**
   * Returns the first violation of a seed that passes without the bug, or an empty string. Call it
   * in that loader.
   */
  public static String find(String bug, Path directory) {
    OutageSearch search =
        new OutageSearch(
            directory,
            text -> valueOf(bug).focus.stream().allMatch(pattern -> pattern.matcher(text).find()));
    planted = bug;
    return search
        .violations(LongStream.rangeClosed(1, SEEDS).filter(search::isInFocus).boxed())
        .filter(violation -> {
          planted = "";
          boolean passes = search.violations(Stream.of(violation.seed())).findAny().isEmpty();
          planted = bug;
          return passes;
        })
        .findFirst()
        .map(Violation::toString)
        .orElse("");
  }

  public static boolean isPlanted(String bug) {
    return planted.equals(bug);
  }

  public static StepState withoutDecisions(StepState state) {
    return state.toBuilder().clearDecisions().build();
  }

  public static List<StepDecision.Limit> limitsOfEndlessFailure(StepDecision decision) {
    return decision.getAction() == StepAction.STEP_ACTION_FAIL
        ? List.of(StepDecision.Limit.newBuilder().setPosition(Long.MAX_VALUE).build())
        : decision.getLimitsList();
  }

  private CallPatch switched(CallPatch patch) {
    return new CallPatch(
        patch.className(),
        patch.method(),
        patch.callee(),
        (code, call) ->
            code.ldc(name())
                .invokestatic(self(), "isPlanted", MethodTypeDesc.of(CD_boolean, CD_String))
                .ifThenElse(on -> patch.instead().accept(on, call), off -> off.with(call)));
  }

  private static CallPatch skipping(String className, String method, String callee) {
    return returning(0, className, method, callee);
  }

  /** Replaces the calls of an instance method with a constant, or with null for a reference. */
  private static CallPatch returning(int value, String className, String method, String callee) {
    BiConsumer<CodeBuilder, InvokeInstruction> instead =
        (code, call) -> {
          for (ClassDesc parameter : call.typeSymbol().parameterList().reversed()) {
            var _ = TypeKind.from(parameter).slotSize() == 2 ? code.pop2() : code.pop();
          }
          code.pop();
          switch (TypeKind.from(call.typeSymbol().returnType())) {
            case VOID -> {}
            case REFERENCE -> code.aconst_null();
            case LONG -> code.loadConstant((long) value);
            default -> code.loadConstant(value);
          }
        };
    return new CallPatch(className, method, callee, instead);
  }

  private static ClassDesc self() {
    return ClassDesc.of(PlantedOutageBug.class.getName());
  }
}
