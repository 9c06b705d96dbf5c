package io.raftoral.workflow.internal.annotated;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import io.raftoral.workflow.lint.LintPolicy;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Classes that cannot be workflows are rejected at registration, with an error message that says
 * how to fix them.
 */
class RefusedClassesTest {

  @DistributedWorkflow
  static class BadFields {
    @Replicated static int shared;
    @Replicated final int fixed = 1;
    @Replicated List<String> items = new ArrayList<>();
    @Replicated TreeMap<String, String> map = new TreeMap<>();
    @Replicated int[] numbers = {};
    @Replicated StringBuilder text = new StringBuilder();

    public void run() {}
  }

  @Test
  void rejectsFieldsWhoseChangesCannotBeTracked() {
    assertThatThrownBy(() -> Registration.of(BadFields.class, true, LintPolicy.NONE))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining(
            "BadFields.shared is static, so all runs would share it: remove \"static\"")
        .hasMessageContaining("BadFields.fixed is final")
        .hasMessageContaining("BadFields.items is a List")
        .hasMessageContaining("declare it as ReplicatedList")
        .hasMessageContaining("BadFields.map is a TreeMap")
        .hasMessageContaining("remove @Replicated, declare it as ReplicatedMap, make it final")
        .hasMessageContaining("BadFields.numbers is an array")
        .hasMessageContaining(
            "BadFields.text is a StringBuilder, which can be changed in place, and only assignments"
                + " are replicated: use String");
  }

  @DistributedWorkflow
  static class NoEntry {
    @SideEffect
    public int query() {
      return 1;
    }
  }

  @DistributedWorkflow
  static class TwoEntries {
    public void run() {}

    public void go(String input) {}

    @Override
    public String toString() {
      return "";
    }
  }

  @DistributedWorkflow
  static class OneOfSeveral {
    void helper() {}

    public int go() {
      return 1;
    }
  }

  @Test
  void rejectsMissingOrMultipleEntryMethods() {
    assertThatThrownBy(() -> Registration.of(NoEntry.class, true, LintPolicy.NONE))
        .hasMessageContaining(
            "NoEntry has no entry method: add one public method without annotations");
    assertThatThrownBy(() -> Registration.of(TwoEntries.class, true, LintPolicy.NONE))
        .hasMessageContaining(
            "TwoEntries has 2 candidate entry methods, run(), go(): keep one public");
    assertThat(Registration.of(OneOfSeveral.class, true, LintPolicy.NONE).resultClass())
        .isEqualTo(Integer.class);
  }

  static class Plain {
    public void run() {}
  }

  @DistributedWorkflow(version = 0, name = "with space")
  @SuppressWarnings("ClassCanBeStatic") // deliberately not static
  class Inner {
    public void run() {}
  }

  @DistributedWorkflow
  abstract static class Abstract {
    @SideEffect
    abstract void effect();

    public void run() {}
  }

  @Test
  void rejectsClassesThatAreNotWorkflows() {
    assertThatThrownBy(() -> Registration.of(Plain.class, true, LintPolicy.NONE))
        .hasMessageContaining("Plain has no @DistributedWorkflow");
    assertThatThrownBy(() -> Registration.of(Inner.class, true, LintPolicy.NONE))
        .hasMessageContaining("versions start at 1")
        .hasMessageContaining("\"with space\"")
        .hasMessageContaining("make it static");
    assertThatThrownBy(() -> Registration.of(Abstract.class, true, LintPolicy.NONE))
        .hasMessageContaining("Abstract is abstract")
        .hasMessageContaining("effect has no body");
  }

  @DistributedWorkflow
  static class BadEffect {
    @SideEffect(timeout = "soon")
    void effect() {}

    public void run() {}
  }

  @DistributedWorkflow
  static class BadVerifiers {
    @SideEffect(delivery = Delivery.AT_MOST_ONCE, verify = "find")
    int missing(String order) {
      return 1;
    }

    @SideEffect(delivery = Delivery.AT_MOST_ONCE, verify = "textOf")
    int other(String order) {
      return 1;
    }

    @SideEffect(verify = "textOf", heartbeatTimeout = "often")
    String repeated(String order) {
      return order;
    }

    Verified<Integer> find(int order) {
      return Verified.unknown();
    }

    public Verified<String> textOf(String order) {
      return Verified.unknown();
    }

    public void run() {}
  }

  @Test
  void rejectsVerifiersThatDoNotMatchTheirEffects() {
    assertThatThrownBy(() -> Registration.of(BadVerifiers.class, true, LintPolicy.NONE))
        .hasMessageContaining(
            "@SideEffect BadVerifiers.missing: verify = \"find\" names no method of the class")
        .hasMessageContaining(
            "@SideEffect BadVerifiers.other: verify = \"textOf\" must return a Verified of the effect's return type")
        .hasMessageContaining(
            "@SideEffect BadVerifiers.repeated has a verifier, which is called only for at-most-once")
        .hasMessageContaining(
            "@SideEffect BadVerifiers.repeated, heartbeatTimeout: \"often\" is not a valid duration")
        .hasMessageNotContaining("candidate entry methods");
  }

  @DistributedWorkflow
  static class BadLimits {
    @SideEffect(limit = "bank", limitKey = "numberOf")
    void missing(long order) {}

    @SideEffect(limit = "bank", limitKey = "numberOf")
    void number(String order) {}

    @SideEffect(limit = "bank", limitKey = "textOf")
    static void alone(String order) {}

    @SideEffect(limit = "bank", limitKey = "itself")
    String itself(String order) {
      return order;
    }

    @SideEffect(limit = "bank", limitKey = "either")
    void several(String order) {}

    @SideEffect(limitKey = "textOf")
    void keyed(String order) {}

    @SideEffect(limitPriority = 1)
    void urgent() {}

    @SideEffect(limit = "bank", limitPriority = 0)
    void tooUrgent() {}

    @SideEffect(limit = " ")
    void blank() {}

    public int numberOf(String order) {
      return order.length();
    }

    public String textOf(String order) {
      return order;
    }

    String either() {
      return "";
    }

    String either(String order) {
      return order;
    }

    public void run() {}
  }

  @Test
  void rejectsInvalidEffectKeysAndPriorities() {
    assertThatThrownBy(() -> Registration.of(BadLimits.class, true, LintPolicy.NONE))
        .hasMessageContaining(
            "@SideEffect BadLimits.missing: limitKey = \"numberOf\" names no method of the class: it must name one method that")
        .hasMessageContaining(
            "@SideEffect BadLimits.number: limitKey = \"numberOf\" must return a String")
        .hasMessageContaining(
            "takes the same parameters or none, static like the effect, returns a String")
        .hasMessageContaining("@SideEffect BadLimits.itself: limitKey = \"itself\" names no method")
        .hasMessageContaining(
            "@SideEffect BadLimits.several: limitKey = \"either\" names several methods")
        .hasMessageContaining(
            "@SideEffect BadLimits.keyed has a limitKey and no queue: name one with limit")
        .hasMessageContaining("@SideEffect BadLimits.urgent has a limitPriority and no queue")
        .hasMessageContaining("@SideEffect BadLimits.tooUrgent, limit: a priority is 1 to 9, not 0")
        .hasMessageContaining(
            "@SideEffect BadLimits.blank, limit: a queue has a name, and this one is blank")
        .hasMessageNotContaining("candidate entry methods");
  }

  @DistributedWorkflow
  static class Needs {
    Needs(Map<String, String> service) {}

    public void run() {}
  }

  /** Has a private field that Jackson does not serialize. */
  static class Forgetful {
    public int id;
    private String secret = "";

    void tell(String told) {
      secret = told + secret;
    }
  }

  /** A valid payload, although it has no default constructor: Jackson finds the one that it has. */
  static class Closed {
    final int value;

    Closed(int value) {
      this.value = value;
    }
  }

  interface Animal {}

  record Cage(List<Animal> animals, Closed lock) {}

  /** Its constructor rejects any sample value that the check could generate. */
  record Picky(String word) {
    Picky {
      if (!"open sesame".equals(word)) {
        throw new IllegalArgumentException(word);
      }
    }
  }

  @DistributedWorkflow
  static class BadPayloads {
    @Replicated private @Nullable Closed closed;

    public Cage run(Forgetful first, Picky second, Map<String, List<Instant>> third) {
      throw new IllegalStateException(String.valueOf(closed));
    }
  }

  @Test
  void rejectsValuesThatDoNotRoundTripThroughJson() {
    assertThatThrownBy(() -> Registration.of(BadPayloads.class, true, LintPolicy.DEFAULT))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("parameter first of BadPayloads.run: field \"secret\"")
        .hasMessageContaining("component animals, a Animal")
        .message()
        .doesNotContain("Picky", "Instant", "Closed");
  }

  @DistributedWorkflow
  static class BadHandlers {
    public void run() {}

    @Signal
    int answered() {
      return 1;
    }

    @Query
    void silent() {}

    @Update(name = "answered", validator = "nobody")
    @SideEffect
    void twice(int value) {}
  }

  @Test
  void rejectsHandlersThatCannotBeCalled() {
    assertThatThrownBy(() -> Registration.of(BadHandlers.class, true, LintPolicy.NONE))
        .hasMessageContaining(
            "@Signal BadHandlers.answered returns a value, but signals have no result")
        .hasMessageContaining("@Query BadHandlers.silent returns nothing")
        .hasMessageContaining("@SideEffect BadHandlers.twice is also @Update")
        .hasMessageContaining("have the same name")
        .hasMessageContaining("validator = \"nobody\" names no method");
  }

  @Test
  void rejectsInvalidAnnotationsAndConstructors() {
    assertThatThrownBy(() -> Registration.of(BadEffect.class, true, LintPolicy.NONE))
        .hasMessageContaining(
            "@SideEffect BadEffect.effect, timeout: \"soon\" is not a valid duration");
    assertThatThrownBy(() -> Registration.of(Needs.class, true, LintPolicy.NONE))
        .hasMessageContaining("has no constructor for (): its constructors are Needs(Map)")
        .hasMessageContaining("register(Needs.class, …)");
    assertThat(Registration.of(Needs.class, true, LintPolicy.NONE, Map.of())).isNotNull();
  }

  @Test
  void rejectsAnUnwovenClassWhenWeavingIsDisabled() {
    assertThatThrownBy(
            () -> Raftoral.node("n1").weaveAtRegistration(false).register(OneOfSeveral.class))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("OneOfSeveral was not woven at build time")
        .hasMessageContaining("io.raftoral.workflow.weave.WeaveMain");
  }

  @DistributedWorkflow(name = "OneOfSeveral")
  static class SameName {
    public void run() {}
  }

  @DistributedWorkflow
  static class Careless {
    public long run() {
      return elapsed();
    }

    private long elapsed() {
      return System.nanoTime();
    }
  }

  @Test
  void rejectsNonDeterministicCode() {
    assertThatThrownBy(() -> Raftoral.node("n1").register(Careless.class))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining(
            "[clock] System.nanoTime() in RefusedClassesTest.Careless.elapsed (RefusedClassesTest.java:")
        .hasMessageContaining("use Workflow.now()");
    assertThat(Raftoral.node("n1").lint(LintPolicy.parse("clock=off")).register(Careless.class))
        .isNotNull();
    assertThat(Raftoral.node("n1").lint(LintPolicy.parse("warning")).register(Careless.class))
        .isNotNull();
    assertThatThrownBy(() -> LintPolicy.parse("clocks=off"))
        .hasMessageContaining("unknown rule \"clocks\"");
  }

  @Test
  void rejectsTwoClassesWithTheSameNameAndVersion(@TempDir Path directory) {
    assertThatThrownBy(() ->
            Raftoral.node("n1")
                .listen("127.0.0.1:0")
                .peers("n1=127.0.0.1:0")
                .dataDir(directory)
                .register(OneOfSeveral.class)
                .register(SameName.class)
                .start())
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("workflow type OneOfSeveral version 1 is registered 2 times");
  }

  static class Account {
    @Update(validator = "check")
    public void withdraw(int cents) {}

    @SuppressWarnings("UnusedMethod") // the annotation names it
    private void check(int cents) {
      Objects.checkIndex(cents, 100);
    }
  }

  @DistributedWorkflow
  static class Savings extends Account {
    public void run(int cents) {
      check(cents);
    }

    private void check(int cents) {
      Objects.checkIndex(cents, 1_000_000);
    }
  }

  @Test
  void rejectsAPrivateMethodThatWouldReplaceAnInheritedValidator() {
    assertThatThrownBy(() -> Registration.of(Savings.class, true, LintPolicy.NONE))
        .hasMessageContaining(
            "Savings.check would replace the validator of @Update Account.withdraw");
  }

  @DistributedWorkflow
  static class OnlyAHelper {
    protected void cleanUp() {}
  }

  @Test
  void aLoneProtectedMethodIsNoEntryMethod() {
    assertThatThrownBy(() -> Registration.of(OnlyAHelper.class, true, LintPolicy.NONE))
        .hasMessageContaining("has no entry method");
  }
}
