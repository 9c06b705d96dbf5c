package io.raftoral.simulation.laws;

import io.raftoral.simulation.laws.Program.Change;
import io.raftoral.simulation.laws.Program.Statement;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Renders a program as an annotated class. */
final class ProgramSource {
  /**
   * The habits of a program's author. Programs for older releases may lack today's.
   *
   * @param shieldsCleanup whether {@code finally} blocks are shielded
   * @param statesRetry whether steps with a single attempt say so
   * @param recordsNotes whether notes are replicated. Without them, consecutive steps are adjacent
   *     in the journal
   */
  record Dialect(boolean shieldsCleanup, boolean statesRetry, boolean recordsNotes) {
    static final Dialect CURRENT = new Dialect(true, true, true);
  }

  private static final String SUPPRESSION =
      """
      @AllowNondeterminism(reason = "has open runs", rules = {"wait", "io", "replicated"}, callees = true)
      """;

  private static final String CLASS =
      """
      import io.raftoral.simulation.laws.Failures;
      import io.raftoral.simulation.laws.Failures.Declined;
      import io.raftoral.simulation.laws.Ledger;
      import io.raftoral.simulation.laws.Ledger.Order;
      import io.raftoral.workflow.*;
      import io.raftoral.workflow.annotation.*;
      import java.time.Duration;
      import java.util.*;
      import java.util.concurrent.Callable;

      @DistributedWorkflow(name = "generated")
      @SideEffectDefaults(timeout = "1m")
      $SUPPRESSIONpublic class Generated {
      private final Ledger ledger;
      private final Ledger.Service service;
      private final ArrayDeque<String> work = new ArrayDeque<>();
      $NOTESprivate String note = "";
      @Replicated private int replicated;
      @Replicated private boolean stop;
      private int plain;
      private boolean plainStop;
      private String input = "";
      private String status = "open";
      private String written = "";
      private String deposits = "";

      public Generated(Ledger ledger, Ledger.Service service) {
        this.ledger = ledger;
        this.service = service;
      }

      public String run(String root) {
        input = root;
      $INITIALIZE$DISPATCH$GUARDED$MAIN$GUARDED$ENDING$UNGUARDED  status = "done";
        return state();
      }

      private void handle(String root) {
        work.add(root);
        stop = true;
        plainStop = true;
        note = "handling " + root;
        try {
      $HANDLER$GUARDED  } catch (Exception e) { caught(root, e); throw e; }
        deposits += "+" + root;
        note = "handled " + root;
      $UNGUARDED}

      @Signal public void message(String id) { handle(id); }
      @Update(validator = "validate") public String update(String id) { handle(id); return id; }
      void validate(String id) { if (id.startsWith("invalid")) throw new Declined(id); }
      @Query public String status() { return status + " " + state(); }

      private String state() { return replicated + ":" + plain; }
      private void returned(String tag, String result) {
        if (!tag.equals(result)) note = "wrong " + tag + " " + result;
      }
      private void received(String id) { if (id != null) note = "handling " + id; }
      private void threw(String tag, Exception e) { note = "threw " + tag + " " + Failures.origin(e); }
      private void caught(String tag, Exception e) {
        note = "caught " + tag + " " + Failures.origin(e);
        if (Workflow.isStepFailure(e) != Failures.isStepFailure(e)) note = "wrong " + tag + " isStepFailure";
      }
      """;

  /** The side effects by name. A class declares only those that it calls. */
  private static final Map<String, String> EFFECTS =
      new TreeMap<>(
          Map.of(
              "call", effect("call", "$NO_RETRY", 0),
              "added", effect("added", "$NO_RETRY", 0),
              "fail", effect("fail", "$NO_RETRY", 1),
              "flaky", effect("flaky", "retry = @Retry(attempts = 2, backoff = \"17s\")", 1),
              "exhaust", effect("exhaust", "retry = @Retry(attempts = 2, backoff = \"17s\")", 2),
              "once", effect("once", "delivery = Delivery.AT_MOST_ONCE", 0),
              "writeField",
                  """
                  @SideEffect($NO_RETRY) void writeField(String tag) { written = ledger.call(tag, "", 0); }
                  @SideEffect($NO_RETRY) void readField(String tag) { ledger.call(tag, written, 0); }
                  """,
              "writeOrder",
                  """
                  @SideEffect($NO_RETRY) void writeOrder(String tag, Order order) { order.paymentId = ledger.call(tag, "", 0); }
                  @SideEffect($NO_RETRY) void readOrder(String tag, Order order) { ledger.call(tag, order.paymentId, 0); }
                  """));

  private static final Pattern WAIT =
      Pattern.compile("Duration|Workflow\\.(all|any|race|startChild|task)");

  private final StringBuilder dispatch = new StringBuilder();
  private final StringBuilder members = new StringBuilder();
  private int statements;

  private ProgramSource() {}

  /** Returns the class without a package declaration. The first build has no {@code change}. */
  static String render(Program program, @Nullable Change change) {
    return new ProgramSource()
        .renderClass(program, Dialect.CURRENT, change)
        .replace("$SUPPRESSION", "");
  }

  /** Returns a class that was written for an older release, and suppresses the lint's findings. */
  static String renderOld(Program program, Dialect dialect) {
    return new ProgramSource()
        .renderClass(program, dialect, null)
        .replace("$SUPPRESSION", SUPPRESSION);
  }

  private String renderClass(Program program, Dialect dialect, @Nullable Change change) {
    String main = block(program.main(), "root + \"");
    String handler = block(program.handler(), "root + \"");
    if (program.ending() == Program.Ending.DRAIN) {
      // Messages are first handled at a step or wait, and the program may have none.
      main = "  Workflow.sleep(Duration.ofMillis(1));\n" + main;
    }
    if (change == Change.MARKER) {
      members.append("@Signal public void rename(String name) { input = name; }\n");
    }
    if ((main + handler + members).contains("continueWith(")) {
      // The laws also cover the engine's report of a deposit that is too late.
      members.append(
          """
          @AllowNondeterminism(reason = "late deposits", rules = "replicated")
          private void continueWith(String next) { Workflow.continueAsNew(next); }
          """);
    }
    // The lint refuses code that returns state which only handlers assign without waiting.
    String initialize =
        (handler.contains("plain") ? "  plain++;\n" : "")
            + (handler.contains("replicated") ? "  replicated++;\n" : "");

    String source =
        (CLASS + members)
            .replace("$NOTES", dialect.recordsNotes ? "@Replicated " : "")
            .replace("$INITIALIZE", initialize)
            .replace("$DISPATCH", dispatch)
            .replace("$MAIN", main)
            .replace("$HANDLER", handler)
            .replace("$ENDING", ending(program.ending(), WAIT.matcher(handler).find()).indent(2))
            .replace(
                "$UNGUARDED",
                change == Change.UNGUARDED ? "  added(root + \"/added\", \"\");\n" : "")
            .replace("BEGIN_SHIELD", dialect.shieldsCleanup ? "Workflow.shielded(() -> {" : "")
            .replace("END_SHIELD", dialect.shieldsCleanup ? "return 0; });" : "");
    for (int i = 0; source.contains("$GUARDED"); i++) {
      String step = "  if (Workflow.changed(\"c#\")) added(root + \"/added#\", \"\");\n";
      source =
          source.replaceFirst(
              "\\$GUARDED", change == Change.MARKER ? step.replace("#", "" + i) : "");
    }
    StringBuilder result = new StringBuilder(source);
    for (var effect : EFFECTS.entrySet()) {
      if (source.contains(" " + effect.getKey() + "(")) {
        result.append(
            effect
                .getValue()
                .replace("$NO_RETRY", dialect.statesRetry ? "retry = @Retry(attempts = 1)" : ""));
      }
    }
    return result + "}\n";
  }

  private static String ending(Program.Ending ending, boolean handlerWaits) {
    String process = " call(root + \"/process/\" + work.remove(), state());";
    String source =
        switch (ending) {
          case RETURN -> "";
          case AWAIT_HANDLERS -> "Workflow.await(Workflow::handlersFinished);";
          case DRAIN -> "while (!work.isEmpty())" + process;
          case DRAIN_UNTIL_IDLE ->
              "while (Workflow.await(() -> !work.isEmpty(), Duration.ofSeconds(7)))" + process;
        };
    // As the manual advises: while a run waits for its handlers, it still accepts messages.
    return handlerWaits && source.contains(process)
        ? "do {\n  "
            + source
            + "\n  Workflow.await(() -> !work.isEmpty() || Workflow.handlersFinished());\n} while (!work.isEmpty());"
        : source;
  }

  /** {@code prefix} is the expression of the block's tag, without its closing quote. */
  private String block(List<Statement> block, String prefix) {
    StringBuilder source = new StringBuilder();
    for (int i = 0; i < block.size(); i++) {
      String name = block.get(i).construct().name().toLowerCase(Locale.ROOT);
      source.append(statement(block.get(i), prefix + "/" + i + name).indent(2));
    }
    return source.toString();
  }

  private String statement(Statement statement, String tag) {
    Construct construct = statement.construct();
    int number = ++statements;
    String source =
        construct
            .source
            .replace("@", tag + "\"")
            .replace("#", "" + number)
            .replace("DELAY", "Duration.ofSeconds(" + (number % 3 == 0 ? 7 : 100) + ")");
    if (construct.startsChild()) {
      String body = block(statement.blocks().getFirst(), "root + \"");
      dispatch.append(
          "  if (root.startsWith(\"child%d-\")) return child%<d(root);\n".formatted(number));
      members.append(
          "private String child%d(String root) {\n%s  return root;\n}\n".formatted(number, body));
      return source;
    }
    for (int i = 0; i < construct.roles.size(); i++) {
      String index = construct.source.contains(" i# ") ? "\" + i" + number + " + \"" : "" + i;
      String prefix = tag + "/" + index + construct.roles.get(i);
      source = source.replace("$" + i, block(statement.blocks().get(i), prefix));
    }
    return source;
  }

  private static String effect(String name, String options, int failures) {
    return "@SideEffect(%s) String %s(String tag, String state) { return ledger.call(tag, state, %d); }\n"
        .formatted(options, name, failures);
  }
}
