package io.raftoral.workflow.lint;

import java.util.Arrays;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A rule of the determinism lint. Each rule describes a source of nondeterminism in workflow code,
 * why it is a problem, and what to use instead.
 */
public enum Rule {
  /** Reading the system clock. */
  CLOCK(
      "clock",
      Severity.ERROR,
      "each replica and each replay reads a different time",
      "use Workflow.now(); to measure a duration, subtract two of its results"),
  /** Generating random values. */
  RANDOM(
      "random",
      Severity.ERROR,
      "each replica generates a different number",
      "use Workflow.randomUuid(), Workflow.compute(\"draw\", …), or a java.util.Random with a fixed seed"),
  /** Creating threads. */
  THREAD(
      "thread",
      Severity.ERROR,
      "a workflow has one thread, and thread interleaving differs between replicas",
      "do the work sequentially, or in a @SideEffect method"),
  /** Using executors or asynchronous stages. */
  ASYNC(
      "async",
      Severity.ERROR,
      "the work runs outside the workflow thread, in an order that differs between replicas",
      "call @SideEffect methods, which need not be deterministic"),
  /** Sleeping without a durable timer. */
  SLEEP(
      "sleep",
      Severity.ERROR,
      "the wait is lost when the node fails, and blocks a thread on every replica",
      "use Workflow.sleep(…), which is a durable timer"),
  /** Waiting for other threads. */
  WAIT(
      "wait",
      Severity.ERROR,
      "it waits for another thread, which behaves differently on each replica",
      "use a @SideEffect method, which blocks until its outcome is recorded"),
  /** Accessing files, databases or standard input. */
  IO(
      "io",
      Severity.ERROR,
      "every replica would perform the I/O, and may get a different result",
      "move it into a @SideEffect method, which runs only on the run's owner and whose outcome is replicated"),
  /** Accessing the network. */
  NETWORK(
      "network",
      Severity.ERROR,
      "every replica would send the request, and may get a different response",
      "move it into a @SideEffect method, which runs only on the run's owner and whose outcome is replicated"),
  /**
   * Reading environment variables, system properties, host details, or the default locale or time
   * zone.
   */
  ENVIRONMENT(
      "environment",
      Severity.ERROR,
      "it differs from machine to machine",
      "pass it in the workflow's input, or read it once with Workflow.compute(\"setting\", …)"),
  /** Formatting with the default locale. */
  LOCALE(
      "locale",
      Severity.WARNING,
      "the default locale differs from machine to machine",
      "specify the locale: Locale.ROOT"),
  /** Using identity hash codes. */
  IDENTITY(
      "identity",
      Severity.ERROR,
      "the default hashCode() and toString() depend on object identity, which differs between replicas",
      "use a record, implement hashCode() and toString(), or compare by a key of your own"),
  /** Iterating over an unordered collection. */
  UNORDERED(
      "unordered",
      Severity.ERROR,
      "its iteration order differs between JVMs",
      "use LinkedHashMap, LinkedHashSet, TreeMap, TreeSet or a list, or sort the elements first"),
  /** Using mutable static state. */
  STATIC_STATE(
      "static-state",
      Severity.ERROR,
      "it is shared by all runs on a node and is not replicated",
      "keep it in a @Replicated field, or make it final and immutable"),
  /** Declaring replicated fields outside the workflow class and its superclasses. */
  REPLICATED(
      "replicated",
      Severity.ERROR,
      "only the fields of the workflow's own object, superclasses included, are replicated: this one is not",
      "move the field into the workflow class, or remove @Replicated and assign the whole object to a field there"),
  /** Sharing state between branches, handlers and queries in a way that is often a mistake. */
  SHARED_STATE(
      "shared-state",
      Severity.WARNING,
      "other code of the run may see or change the state at an unexpected time",
      "assign a changed copy"),
  /** Using types that do not survive a JSON round trip. */
  VALUE(
      "value",
      Severity.ERROR,
      "replicas and replays see only what the journal stores",
      "use records, enums, sealed types of records, or collections of them"),
  /** Using locks. */
  LOCK(
      "lock",
      Severity.WARNING,
      "branches and handlers take turns anyway, and a lock that is held across a step or wait can make the run hang",
      "remove it, or move the code that needs the lock into a @SideEffect method"),
  /** Using reflection. */
  REFLECTION(
      "reflection",
      Severity.WARNING,
      "reflection results and their order differ between JVMs, and the lint cannot check the invoked code",
      "call it directly, or in a @SideEffect method"),
  /** Depending on garbage collection. */
  COLLECTOR(
      "gc",
      Severity.ERROR,
      "it depends on when this JVM collects garbage",
      "keep an ordinary reference"),
  /** Exiting the process. */
  EXIT(
      "exit",
      Severity.ERROR,
      "it would terminate the JVM on every node",
      "throw an exception to fail the run"),
  /** Suppressing a finding without giving a reason. */
  SUPPRESSION(
      "suppression",
      Severity.WARNING,
      "a suppression without a reason cannot be reviewed",
      "write @AllowNondeterminism(reason = \"…\")");

  private final String id;
  private final Severity severity;
  private final String why;
  private final String instead;

  Rule(String id, Severity severity, String why, String instead) {
    this.id = id;
    this.severity = severity;
    this.why = why;
    this.instead = instead;
  }

  /** Returns the rule with the given ID, or null if there is none. */
  public static @Nullable Rule find(String id) {
    return Arrays.stream(values()).filter(each -> each.id.equals(id)).findFirst().orElse(null);
  }

  /** Returns the comma-separated IDs of all rules, for error messages. */
  public static String ids() {
    return Arrays.stream(values()).map(Rule::id).collect(Collectors.joining(", "));
  }

  /** Returns the rule's ID, as used in settings, suppressions and messages. */
  public String id() {
    return id;
  }

  /** Returns the rule's default severity. */
  public Severity severity() {
    return severity;
  }

  /** Returns an explanation of why code that violates this rule is a problem. */
  public String why() {
    return why;
  }

  /** Returns advice on what to use instead. */
  public String instead() {
    return instead;
  }
}
