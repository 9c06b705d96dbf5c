package io.raftoral.simulation.laws;

import java.util.List;

/**
 * The grammar: each kind of statement, with its weight, its Java source and the roles of its nested
 * blocks. In the source, {@code @} is the statement's tag, {@code #} a number that is unique in the
 * class, and {@code $0} and {@code $1} are the blocks. {@link ProgramSource} expands the words in
 * capitals.
 */
public enum Construct {
  CALL(12, call("call(@, state())")),
  FAIL(9, call("fail(@, state())")),
  FLAKY(4, call("flaky(@, state())")),
  EXHAUST_RETRIES(2, call("exhaust(@, state())")),
  AT_MOST_ONCE(2, call("once(@, state())")),
  SERVICE(2, call("service.serve(@, state())")),
  TASK(1, call("Workflow.task(Ledger.TASK, @).call()")),
  THROW(3, "if (!root.isEmpty()) throw new Declined(@);"),
  ASSIGN(2, "replicated++;"),
  ASSIGN_PLAIN(2, "plain++;"),
  READ_FLAG(2, "if (stop != plainStop) note = \"wrong \" + @ + \" stale-flag\";"),
  SLEEP(7, "Workflow.sleep(DELAY);"),
  SLEEP_UNTIL(1, "Workflow.sleepUntil(Workflow.now().plus(DELAY));"),
  AWAIT_FLAG(3, "Workflow.await(() -> stop, DELAY);"),
  RECEIVE(2, "received(Workflow.receive(\"letter\", String.class, DELAY).orElse(null));"),
  POLL(1, "received(Workflow.poll(\"letter\", String.class).orElse(null));"),
  COMPLETION(1, "Workflow.completion(\"reply\", String.class).await(DELAY);"),
  COMMIT(1, "Workflow.commit();"),
  COMPUTE(1, "returned(@, Workflow.compute(\"computed\", String.class, () -> @));"),
  RANDOM(1, "note = \"random \" + @ + \" \" + Workflow.random().nextInt();"),
  VERSION(1, "plain += Workflow.version(\"version#\", 1);"),
  SIGNAL_MAIN(
      2,
      """
      String message# = "message-" + Workflow.randomUuid();
      try {
        Workflow.find(Generated.class, "main").signal(Generated::message, message#);
        note = "sent " + message#;
      } catch (RefusedException e#) { note = "refused " + message#; }\
      """),
  CONTINUE(
      2,
      """
      if (input.equals("run0") && !root.startsWith("update")) {
        note = "continuing " + @;
        continueWith("run1" + deposits + "+" + root);
      }\
      """),

  LOOP(5, "for (int i# : new int[] {0, 1}) {\n$0}", "iteration"),
  UNLESS_STOPPED(1, "if (!stop) {\n$0}", "body"),
  CATCH_ALL(8, "try {\n$0} catch (Exception e#) {\n  caught(@, e#);\n$1}", "body", "catch"),
  CATCH_DECLINED(3, "try {\n$0} catch (Declined e#) {\n  caught(@, e#);\n$1}", "body", "catch"),
  CATCH_STEP(
      2,
      """
      try {
      $0} catch (Exception e#) {
        if (!Workflow.isStepFailure(e#)) throw e#;
        caught(@, e#);
      $1}\
      """,
      "body",
      "catch"),
  FINALLY(4, "try {\n$0} finally { BEGIN_SHIELD\n$1END_SHIELD }", "body", "cleanup"),
  SAGA(
      9,
      """
      Workflow.saga(saga# -> {
        saga#.compensateWith(() -> { try {
      $1  call(@ + "/1undo/refund", state());
        } catch (Exception e#) { caught(@ + "/1undo", e#); throw e#; } });
        note = "registered " + @;
      $0  return 0;
      });
      note = "succeeded " + @;\
      """,
      "body",
      "undo"),
  ALL(3, fork("all"), "branch", "branch"),
  ANY(2, fork("any"), "branch", "branch"),
  RACE(4, fork("race"), "branch", "branch"),
  BOUNDED_ALL(
      1,
      noteForeignFailure("Workflow.all(List.of(0, 1, 2), 2, i# -> {\n$0  return 0;\n});"),
      "branch"),
  /** Generated in place of a {@link #BOUNDED_ALL}. */
  ALL_SETTLED(
      0,
      noteForeignFailure(
          """
          for (var item# : Workflow.allSettled(List.of(0, 1, 2), 2, i# -> {
          $0  return 0;
          })) { if (item#.failed()) throw (RuntimeException) item#.failure(); }\
          """),
      "branch"),
  CHILD(3, child("Workflow.id() + \":\" + @", "child#.result()"), "child"),
  CHILD_WITH_FIXED_ID(
      3, child("\"fixed#\"", "Workflow.child(id#, String.class).result()"), "child"),
  CANCELLED_CHILD(
      1, child("Workflow.id() + \":\" + @", "child#.cancel(\"by its parent\")"), "child"),
  /** The lint refuses a handle that the code never reads. */
  UNAWAITED_CHILD(1, child("Workflow.id() + \":\" + @", "Objects.requireNonNull(child#)"), "child"),

  // Mistakes, which the lint may refuse.
  EFFECT_WRITES_FIELD(1, "writeField(@); readField(@ + \"/read\");"),
  EFFECT_WRITES_ARGUMENT(
      1, "Order order# = new Order(); writeOrder(@, order#); readOrder(@ + \"/read\", order#);"),
  CATCH_WRAPPER(
      1,
      """
      try {
        try { fail(@, state()); } catch (SideEffectFailedException e#) { caught(@, e#); }
      } catch (Declined e#) { threw(@, e#); note = "unmatched " + @; }\
      """);

  final int weight;
  final String source;

  @SuppressWarnings("ImmutableEnumChecker") // List.of
  final List<String> roles;

  Construct(int weight, String source, String... roles) {
    this.weight = weight;
    this.source = source;
    this.roles = List.of(roles);
  }

  boolean isMistake() {
    return compareTo(EFFECT_WRITES_FIELD) >= 0;
  }

  boolean forks() {
    return roles.contains("branch");
  }

  boolean startsChild() {
    return roles.contains("child");
  }

  private static String call(String call) {
    return "try { returned(@, " + call + "); } catch (Exception e#) { threw(@, e#); throw e#; }";
  }

  private static String fork(String method) {
    return noteForeignFailure(
        """
        Workflow.%s(List.<Callable<Integer>>of(() -> {
        $0  note = "finished " + @ + " 0branch";
          return 0;
        }, () -> {
        $1  note = "finished " + @ + " 1branch";
          return 1;
        }));\
        """
            .formatted(method));
  }

  /** Records it if a statement throws the failure of other code, such as a handler. */
  private static String noteForeignFailure(String statement) {
    return "try { "
        + statement
        + " } catch (Declined e#) {"
        + " if (!Failures.origin(e#).startsWith(root)) threw(@, e#); throw e#; }";
  }

  private static String child(String id, String use) {
    return noteForeignFailure(
        """
        String id# = "[" + %s + "]";
        note = "starting " + @ + " " + id#;
        var child# = Workflow.startChild(Generated::run, id#, "child#-" + input);
        note = "started " + @ + " " + id#;
        %s;\
        """
            .formatted(id, use));
  }
}
