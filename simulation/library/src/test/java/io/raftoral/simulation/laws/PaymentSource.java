package io.raftoral.simulation.laws;

import io.raftoral.simulation.laws.PaymentProgram.Form;
import io.raftoral.simulation.laws.PaymentProgram.Step;
import java.util.List;
import java.util.Locale;

/** Renders a {@link PaymentProgram} as an annotated class. */
final class PaymentSource {
  static final int CHARGE_ATTEMPTS = 3;
  static final int REFUND_ATTEMPTS = 4;
  static final long TIMEOUT_MS = 4_000;
  static final long TOTAL_TIMEOUT_MS = 60_000;

  private static final String CLASS =
      """
      import io.raftoral.simulation.laws.Bank;
      import io.raftoral.simulation.laws.Failures.Declined;
      import io.raftoral.workflow.*;
      import io.raftoral.workflow.annotation.*;
      import java.time.Duration;
      import java.util.List;
      import java.util.concurrent.Callable;

      @DistributedWorkflow(name = "generated")
      public class Generated {
      private final Bank bank;
      @Replicated private String note = "";

      public Generated(Bank bank) { this.bank = bank; }

      public String run(String root) {
      $BODY  note = "returned main";
        return root;
      }

      @Signal public void mail(int delaySeconds) {
        if (delaySeconds > 0) Workflow.sleep(Duration.ofSeconds(delaySeconds));
        send();
      }

      @SideEffect($TIMEOUT, retry = @Retry(attempts = 3, backoff = "10m"))
      void send() { bank.mail(Workflow.effect()); }
      """;

  /** A class declares only the methods that it calls. */
  private static final List<String> METHODS =
      List.of(
          """
          @SideEffect($TIMEOUT$FINISH, retry = @Retry($CHARGE_RETRY$WAIT))
          void charge(String item) { bank.charge(item, Workflow.effect()); }
          """,
          """
          @SideEffect($TIMEOUT$FINISH, totalTimeout = "$TOTALms", retry = @Retry($CHARGE_RETRY))
          void chargeInTime(String item) { bank.charge(item, Workflow.effect()); }
          """,
          """
          @SideEffect($TIMEOUT$FINISH, delivery = Delivery.AT_MOST_ONCE,
              retry = @Retry($CHARGE_RETRY$WAIT, notExecutedOn = Bank.Down.class))
          void chargeOnce(String item) { bank.chargeWithoutKey(item, Workflow.effect()); }
          """,
          """
          @SideEffect($TIMEOUT, retry = @Retry($REFUND_RETRY$WAIT))
          void refund(String item) { bank.refund(item, Workflow.effect()); }
          """,
          """
          @SideEffect($TIMEOUT, limit = "bank", retry = @Retry($REFUND_RETRY$WAIT))
          void refundInQueue(String item) { bank.refund(item, Workflow.effect()); }
          """,
          """
          void chargeOnWorker(String item) { Workflow.task(Bank.CHARGE, item)$TASK_OPTIONS$TASK_FINISH.call(); }
          """,
          """
          void refundOnWorker(String item) { Workflow.task(Bank.REFUND, item)$TASK_OPTIONS.call(); }
          """);

  private static final String SLEEP = "Workflow.sleep(Duration.ofSeconds(100));\n";

  private final StringBuilder children = new StringBuilder();

  private final Form form;

  private PaymentSource(Form form) {
    this.form = form;
  }

  /** Whether a saga pays for an item with {@code saga.step}, as half of the waiting ones do. */
  static boolean hasUndo(Form form, String item) {
    return form == Form.WAITING && item.hashCode() % 2 == 0 && !item.endsWith("twice");
  }

  static String render(PaymentProgram program) {
    PaymentSource renderer = new PaymentSource(program.form());
    String main = renderer.block(program.main(), "main", "");
    StringBuilder source = new StringBuilder(CLASS.replace("$BODY", renderer.children + main));
    for (String method : METHODS) {
      if (source.indexOf(method.replaceAll("(?s).*void (\\w+\\().*", " $1")) >= 0) {
        source.append(method);
      }
    }
    boolean finishes = program.form() != Form.PLAIN;
    boolean waits = program.form() == Form.WAITING;
    return (source + "}\n")
        .replace("$TIMEOUT", "timeout = \"" + TIMEOUT_MS + "ms\"")
        .replace("$TOTAL", "" + TOTAL_TIMEOUT_MS)
        .replace(
            "$CHARGE_RETRY",
            "attempts = "
                + CHARGE_ATTEMPTS
                + ", backoff = \"10s\", maxBackoff = \"20m\", notOn = Declined.class")
        .replace("$REFUND_RETRY", "attempts = " + REFUND_ATTEMPTS + ", backoff = \"45m\"")
        .replace("$FINISH", finishes ? "" : ", finishOnCancel = false")
        .replace("$WAIT", waits ? ", thenWait = true" : "")
        .replace("$TASK_FINISH", finishes ? "" : ".withFinishOnCancel(false)")
        .replace(
            "$TASK_OPTIONS",
            ".withTimeout(Duration.ofMillis(" + TIMEOUT_MS + "))" + (waits ? ".thenWait()" : ""));
  }

  /** {@code saga} is the tag of the innermost saga of the same run, or empty. */
  private String block(List<Step> block, String prefix, String saga) {
    StringBuilder source = new StringBuilder();
    for (int i = 0; i < block.size(); i++) {
      String tag = prefix + "/" + i + block.get(i).kind().name().toLowerCase(Locale.ROOT);
      source.append(statement(block.get(i), tag, saga).replace("@", '"' + tag + '"').indent(2));
    }
    return source.toString();
  }

  private String statement(Step step, String tag, String saga) {
    List<Step> body = step.blocks().isEmpty() ? List.of() : step.blocks().getFirst();
    return switch (step.kind()) {
      case PAY -> pay(tag, saga, "charge(@);", "refund(@);");
      case PAY_TWICE -> pay(tag, saga, "for (int i = 0; i < 2; i++) charge(@);", "refund(@);");
      case PAY_ON_WORKER -> pay(tag, saga, "chargeOnWorker(@);", "refundOnWorker(@);");
      case PAY_AT_MOST_ONCE -> pay(tag, saga, "chargeOnce(@);", "refund(@);");
      case PAY_WITH_TOTAL_TIMEOUT -> pay(tag, saga, "chargeInTime(@);", "refund(@);");
      case PAY_IN_CHILD -> pay(tag, saga, child(tag, SLEEP + "charge(root);\n"), "refund(@);");
      case PAY_WITH_REFUND_IN_CHILD -> pay(tag, saga, "charge(@);", child(tag, "refund(root);\n"));
      case PAY_WITH_QUEUED_REFUND -> pay(tag, saga, "charge(@);", "refundInQueue(@);");
      case SLEEP -> SLEEP;
      case THROW -> "if (!root.isEmpty()) throw new Declined(@);";
      case SAGA ->
          "Workflow.saga(%s -> {\n%s  return 0;\n});\nnote = \"succeeded \" + @;"
              .formatted(variable(tag), block(body, tag, tag));
      case CHILD -> child(tag, block(body, tag, ""));
      case CATCH ->
          "try {\n%s} catch (Exception e) { if (!Workflow.isStepFailure(e)) throw e; }"
              .formatted(block(body, tag, saga));
      case ALL ->
          fork("all", block(body, tag + "/0", saga), block(step.blocks().get(1), tag + "/1", saga));
      case RACE ->
          fork("race", block(body, tag, saga), "  Workflow.sleep(Duration.ofSeconds(1));\n");
    };
  }

  private String pay(String tag, String saga, String charge, String refund) {
    if (!saga.isEmpty() && hasUndo(form, tag)) {
      return "%s.step(() -> { %s }, () -> { %s });\nnote = \"paid \" + @;"
          .formatted(variable(saga), charge, refund);
    }
    String registration = "%s.compensateWith(() -> { %s });\n".formatted(variable(saga), refund);
    return (saga.isEmpty() ? "" : registration) + charge + "\nnote = \"paid \" + @;";
  }

  /** A child's ID and input are its tag. */
  private String child(String tag, String body) {
    children.append(
        "if (root.equals(\"%s\")) {\n%s  return root;\n}".formatted(tag, body).indent(2));
    return "Workflow.startChild(Generated::run, @, @).result();";
  }

  private static String fork(String method, String first, String second) {
    return "Workflow.%s(List.<Callable<Integer>>of(() -> {\n%s  return 0;\n}, () -> {\n%s  return 1;\n}));"
        .formatted(method, first, second);
  }

  private static String variable(String saga) {
    return "saga" + saga.replaceAll("\\D", "");
  }
}
