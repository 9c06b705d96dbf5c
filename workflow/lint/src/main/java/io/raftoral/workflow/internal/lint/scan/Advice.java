package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.lint.Rule;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Explanations and fixes that are more specific than those of a finding's rule. The advice is
 * selected by the phrases below, which the scan puts into a {@link Finding}'s description.
 */
final class Advice {
  /** Marks a call of something that the workflow's constructor was given. */
  static final String ON_INJECTED_OBJECT = " on a constructor argument";

  /** Marks a memory, model or retriever that LangChain4j would use on every node. */
  static final String INJECTED = "an injected ";

  /** Marks a side effect in a class that is not woven. */
  static final String UNWOVEN = " of a class that is not a workflow";

  /** Marks a call of a service's side effect that the weaver does not rewrite. */
  static final String UNWOVEN_CALLER = ", called from outside the workflow class,";

  /** Marks code that uses an original class instead of its woven copy. */
  static final String IN_ORIGINAL = ", in code that is not woven,";

  /** Marks a call that build-time weaving has missed. */
  static final String MISSED_BY_BUILD = ", which the build missed" + IN_ORIGINAL;

  /** Marks a call through a type that lacks the annotation of its subtype or supertype. */
  static final String NOT_ON_DECLARED_TYPE = ", whose annotation is not on the declared type,";

  /** Marks an annotation that works only on framework beans. */
  static final String OF_BEANS = ", which applies only to beans,";

  /** Marks an object that cooperative branches change while a side effect may be using it. */
  static final String WITH_A_BODY = " with a side effect";

  /** Marks what depends on a log level. */
  static final String GUARDED_BY_LOG_LEVEL = " only if ";

  /** Marks a field that is assigned only on the node that executes a side effect. */
  static final String OF_EFFECT = ", which @SideEffect ";

  /**
   * Specific advice for some findings of a rule.
   *
   * @param what matches their descriptions
   */
  private record SpecificFix(Rule rule, Pattern what, String instead) {}

  private static final List<SpecificFix> FIXES =
      List.of(
          fix(
              Rule.IO,
              ".*" + MISSED_BY_BUILD,
              "rebuild, and run WeaveMain with the full class path on the modules of both the caller and the side effect; that adds a step, so deploy it as a new version if runs are open"),
          fix(
              Rule.IO,
              ".*" + IN_ORIGINAL,
              "move it from the static field or helper class into an instance field or method of the workflow class; if that adds a step, deploy it as a new version"),
          fix(
              Rule.IO,
              ".*" + UNWOVEN,
              "call it in the body of a side effect; that adds a step, so deploy it as a new version if runs are open"),
          fix(
              Rule.IO,
              ".*" + UNWOVEN_CALLER,
              "call it in the workflow class, pass a method reference from there, or make the calling method a @SideEffect"),
          fix(
              Rule.IO,
              ".*" + NOT_ON_DECLARED_TYPE,
              "annotate the method in the class or interface through which it is called"),
          fix(
              Rule.IO,
              "@.*" + OF_BEANS + ".*",
              "put it on a method of a bean that the constructor takes, and call that in a @SideEffect method"),
          fix(
              Rule.REPLICATED,
              ".*" + OF_EFFECT + ".*",
              "return it from the @SideEffect method, and assign it in the workflow's own code"),
          fix(
              Rule.WAIT,
              "(CountDownLatch|CyclicBarrier|Phaser|Semaphore|Condition|Object)\\..*",
              "use Workflow.await(() -> …) with a field that a @Signal method sets"),
          fix(
              Rule.WAIT,
              ".*(Queue|Deque)\\..*",
              "use Workflow.receive(\"signal\", …), or Workflow.await(() -> …) with a list that a @Signal method fills"),
          fix(
              Rule.STATIC_STATE,
              ".*" + INJECTED + ".*Memory.*",
              "create the memory in the constructor, so that each run has its own"),
          fix(
              Rule.STATIC_STATE,
              ".*" + INJECTED + ".*",
              "wrap a chat model with DurableServices.model, and call anything else in a @SideEffect method"),
          fix(Rule.RANDOM, "(UUID|Generators|JdkIdGenerator).*", "use Workflow.randomUuid()"),
          fix(
              Rule.RANDOM,
              "Collections\\.shuffle.*",
              "use Collections.shuffle(list, new Random(Workflow.random().nextLong()))"),
          fix(
              Rule.RANDOM,
              ".*",
              "use Workflow.random(), which generates the same numbers on every replica"),
          fix(
              Rule.CLOCK,
              "(LocalDate|LocalTime|LocalDateTime|ZonedDateTime|OffsetDateTime|Year|YearMonth)\\.now.*",
              "use Workflow.now().atZone(ZoneId.of(\"…\")), and derive the value from it"),
          fix(Rule.SUPPRESSION, "@AllowNondeterminism of.*", "write one of " + Rule.ids()),
          fix(
              Rule.IDENTITY,
              ".*enum .*",
              "an enum's hash code depends on object identity: use its name() or ordinal()"),
          fix(
              Rule.IDENTITY,
              ".*an array.*",
              "use Arrays.toString(…) or Arrays.hashCode(…), or a list"),
          fix(
              Rule.ENVIRONMENT,
              ".*" + GUARDED_BY_LOG_LEVEL + ".*",
              "do it regardless of the log level, and guard only the logging"),
          fix(
              Rule.ENVIRONMENT,
              ".*Date\\..*|.*(Time|Timestamp|Calendar).*",
              "use java.time with an explicit zone"),
          fix(
              Rule.THREAD,
              ".*" + WITH_A_BODY,
              "pass the side effect a copy, or combine the results of Workflow.all"),
          fix(
              Rule.THREAD,
              ".*parallel branches.*",
              "return it from the branch, and combine the results of Workflow.all"),
          fix(
              Rule.THREAD,
              "(MDC|ThreadContext|ScopedValue)\\..*",
              "pass it in the workflow's input"));

  /** Translates wording about annotations to the plain API. */
  private static final Map<String, String> PLAIN =
      Map.of(
          Pattern.quote(ON_INJECTED_OBJECT),
          " on an external object",
          "a field that a @Signal method sets",
          "a variable that a signal's handler sets",
          "a list that a @Signal method fills",
          "a list that a signal's handler fills",
          "a @SideEffect method",
          "a side effect",
          "@SideEffect methods",
          "side effects",
          "a @Replicated field",
          "a replicated variable",
          "\\bWorkflow\\.(?=[a-z])",
          "context.");

  private Advice() {}

  static String plain(String message) {
    String changed = message;
    for (Map.Entry<String, String> each : PLAIN.entrySet()) {
      changed = changed.replaceAll(each.getKey(), each.getValue());
    }
    return changed;
  }

  private static SpecificFix fix(Rule rule, String what, String instead) {
    return new SpecificFix(rule, Pattern.compile(what), instead);
  }

  static String why(Finding finding) {
    if (finding.what().startsWith("@SideEffect ")) {
      return "its annotation has no effect there, so every replica calls it";
    }
    if (finding.what().contains(INJECTED)) {
      return "all runs share it, and every node and every replay uses it again";
    }
    if (finding.what().endsWith(IN_ORIGINAL)) {
      return "a run's object belongs to a woven copy of its class, so the call throws ClassCastException";
    }
    if (finding.what().contains(OF_BEANS)) {
      return "workflow objects are not beans, so the annotation has no effect";
    }
    if (finding.what().contains(OF_EFFECT)) {
      return "side effects run only on the run's owner, so other replicas and replays do not see the value";
    }
    if (finding.what().contains(ON_INJECTED_OBJECT)) {
      return "every replica would call it, and may get a different result";
    }
    if (finding.what().startsWith("@AllowNondeterminism of")) {
      return "there is no such rule, so the suppression has no effect";
    }
    if (finding.what().contains(GUARDED_BY_LOG_LEVEL)) {
      return "nodes may have different log levels, so their replay would diverge from the journal";
    }
    if (finding.what().endsWith(WITH_A_BODY)) {
      return "other branches run during the side effect, so the object can change while it is being read";
    }
    return finding.what().contains("parallel branches")
        ? "branches run on separate threads, so the order of changes differs between replicas"
        : finding.rule().why();
  }

  static String instead(Finding finding) {
    if (finding.what().contains(ON_INJECTED_OBJECT) && finding.rule() == Rule.IO) {
      return "call it in a @SideEffect method; if it is a pure function, allow it with @AllowNondeterminism on its type, or with a"
          + " line \"pure …\" in "
          + KnownCalls.FILE;
    }
    return FIXES.stream()
        .filter(each -> each.rule == finding.rule() && each.what.matcher(finding.what()).matches())
        .map(SpecificFix::instead)
        .findFirst()
        .orElseGet(() -> finding.rule().instead());
  }
}
