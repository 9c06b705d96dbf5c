package io.raftoral.simulation.laws;

import static java.util.stream.Collectors.joining;

import io.raftoral.simulation.laws.SurplusProgram.Cover;
import io.raftoral.simulation.laws.SurplusProgram.Kind;
import io.raftoral.simulation.laws.SurplusProgram.Option;
import io.raftoral.simulation.laws.SurplusProgram.Statement;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * Renders a {@link SurplusProgram} as an annotated class. Statement 7 notes "began 7", then
 * "returned 7" or "cancelled 7" if it does, and finally "ended 7". So do its branches, as "7.0".
 */
final class SurplusSource {
  private final StringBuilder children = new StringBuilder();
  private final StringBuilder methods = new StringBuilder();

  private SurplusSource() {}

  static String render(SurplusProgram program) {
    SurplusSource source = new SurplusSource();
    String main = source.statement(program.root(Kind.MAIN), 0);
    String update = source.statement(program.root(Kind.UPDATE), 0);
    String signal = source.statement(program.root(Kind.SIGNAL), 0);
    return """
    import io.raftoral.simulation.laws.Bank;
    import io.raftoral.simulation.laws.Failures.Declined;
    import io.raftoral.workflow.*;
    import io.raftoral.workflow.annotation.*;
    import java.io.UncheckedIOException;
    import java.time.Duration;
    import java.util.List;
    import java.util.concurrent.Callable;

    @DistributedWorkflow(name = "generated")
    @SideEffectDefaults(timeout = "%dms", notOn = Declined.class)
    @AllowNondeterminism(reason = "the next run needs no note", rules = "replicated")
    public class Generated {
    private final Bank bank;
    @Replicated private String note = "";
    private boolean isNextRun;

    public Generated(Bank bank) { this.bank = bank; }

    public String run(String root) {
    isNextRun = root.equals("next");
    if (isNextRun) return root;
    %s%s  return root;
    }

    @Update public String update() {
    if (isNextRun) return "";
    %s  return "";
    }

    @Signal public void signal() {
    if (isNextRun) return;
    %s}

    @Signal public void renew() {
    if (isNextRun) return;
    note = "renewing";
    Workflow.continueAsNew("next");
    }

    %s}
    """
        .formatted(PaymentSource.TIMEOUT_MS, source.children, main, update, signal, source.methods);
  }

  private String block(List<Statement> block, int saga) {
    return block.stream().map(each -> statement(each, saga)).collect(joining());
  }

  /** {@code saga} is the number of the innermost saga of the same run. */
  private String statement(Statement statement, int saga) {
    String code = noted("" + statement.id(), code(statement, saga));
    return switch (statement.cover()) {
      case NONE -> code;
      case BEFORE, EMPTY -> registration(statement, saga) + code;
      case AFTER -> code + registration(statement, saga);
      case PAIRED ->
          "saga%d.step(() -> {\n%s}, %s);\nnote = \"registered %d\";\n"
              .formatted(saga, code, compensation(statement), statement.id());
    };
  }

  private static String noted(String tag, String code) {
    return """
    note = "began @";
    try {
    %s  note = "returned @";
    } catch (WorkflowCancelledException e%s) { note = "cancelled @"; throw e%2$s;
    } finally { note = "ended @"; }
    """
        .replace("@", tag)
        .formatted(code.indent(2), tag.replace('.', '_'));
  }

  private String code(Statement statement, int saga) {
    int id = statement.id();
    List<Statement> body = statement.blocks().isEmpty() ? List.of() : statement.blocks().getFirst();
    return switch (statement.kind()) {
      case MAIN, UPDATE, SIGNAL -> block(body, 0);
      case PAY -> statement.has(Option.ON_WORKER) ? task(statement) : charge(statement);
      case READ -> {
        methods.append(
            "@SideEffect(readOnly = true, retry = @Retry(attempts = 2))\nvoid %s() { bank.quote(Workflow.effect()); }\n"
                .formatted(statement.name()));
        yield statement.name() + "();";
      }
      case SLEEP -> "Workflow.sleep(Duration.ofSeconds(100));";
      case NAP -> "Workflow.sleep(Duration.ofSeconds(1));";
      case THROW -> "if (!note.isEmpty()) throw new Declined(\"throw\");";
      case CONTINUE -> "Workflow.continueAsNew(\"next\");";
      case SAGA -> "Workflow.saga(saga%d -> {\n%sreturn 0;\n});".formatted(id, block(body, id));
      case CHILD -> {
        String child = noted(id + ".0", block(body, 0));
        children.append(
            "if (root.equals(\"%s\")) {\n%sreturn root;\n}\n".formatted(statement.name(), child));
        yield "Workflow.startChild(Generated::run, \"%s\", \"%1$s\").result();"
            .formatted(statement.name());
      }
      case CATCH ->
          "try {\n%s} catch (Exception c%d) { if (c%2$d instanceof WorkflowCancelledException) throw c%2$d; }"
              .formatted(block(body, saga), id);
      case SHIELD -> "Workflow.shielded(() -> {\n%s});".formatted(block(body, saga));
      case CLEANUP ->
          "try {\n%s} finally { Workflow.shielded(() -> { note = \"cleaning %d\"; Workflow.sleep(Duration.ofSeconds(1)); }); }"
              .formatted(block(body, saga), id);
      case ALL, ANY, RACE ->
          IntStream.range(0, 2)
              .mapToObj(i -> noted(id + "." + i, block(statement.blocks().get(i), saga)))
              .map("() -> {\n%sreturn 0;\n}"::formatted)
              .collect(
                  joining(
                      ", ",
                      "Workflow.%s(List.<Callable<Integer>>of("
                          .formatted(statement.kind().name().toLowerCase(Locale.ROOT)),
                      "));"));
    };
  }

  private String charge(Statement pay) {
    methods.append(
        "@SideEffect(rejectsLateRequests = %s%s%s%s%s%s)\nvoid %s() { bank.pay(%1$s, Workflow.effect()); }\n"
            .formatted(
                pay.has(Option.REJECTS_LATE_REQUESTS),
                when(pay, Option.NOT_EXECUTED_ON_DOWN, ", notExecutedOn = Bank.Down.class"),
                when(pay, Option.NOT_ON_LOST_REPLY, ", notOn = UncheckedIOException.class"),
                when(pay, Option.INTERRUPTIBLE, ", finishOnCancel = false"),
                when(pay, Option.AT_MOST_ONCE, ", delivery = Delivery.AT_MOST_ONCE"),
                pay.has(Option.DEFAULT_RETRIES)
                    ? ""
                    : ", retry = @Retry(attempts = 3, backoff = \"10s\")",
                pay.name()));
    return pay.name() + "();";
  }

  private static String task(Statement pay) {
    return "Workflow.task(Bank.payment(\"%s\"), %s).withTimeout(Duration.ofMillis(%d))%s%s%s%s%s.call();"
        .formatted(
            pay.name(),
            pay.has(Option.REJECTS_LATE_REQUESTS),
            PaymentSource.TIMEOUT_MS,
            when(pay, Option.REJECTS_LATE_REQUESTS, ".rejectsLateRequests()"),
            when(pay, Option.NOT_EXECUTED_ON_DOWN, ".notExecutedOn(List.of(Bank.Down.class))"),
            when(pay, Option.NOT_ON_LOST_REPLY, ".notOn(List.of(UncheckedIOException.class))"),
            when(pay, Option.AT_MOST_ONCE, ".withDelivery(Delivery.AT_MOST_ONCE)"),
            pay.has(Option.INTERRUPTIBLE) ? ".withFinishOnCancel(false)" : "");
  }

  private static String when(Statement pay, Option option, String text) {
    return pay.has(option) ? text : "";
  }

  private String registration(Statement covered, int saga) {
    return "note = \"registered %d\";\nsaga%d.compensateWith(%s);\n"
        .formatted(covered.id(), saga, compensation(covered));
  }

  private String compensation(Statement covered) {
    String refund = "";
    if (covered.cover() != Cover.EMPTY) {
      refund = "refund" + covered.id() + "(); ";
      methods.append(
          "@SideEffect(retry = @Retry(attempts = 3, backoff = \"20m\"))\nvoid refund%d() { bank.refundAll(List.of(%s), Workflow.effect()); }\n"
              .formatted(
                  covered.id(),
                  covered.payments().map(pay -> '"' + pay.name() + '"').collect(joining(", "))));
    }
    return "() -> { note = \"cleaning %d\"; %snote = \"compensated %1$d\"; }"
        .formatted(covered.id(), refund);
  }
}
