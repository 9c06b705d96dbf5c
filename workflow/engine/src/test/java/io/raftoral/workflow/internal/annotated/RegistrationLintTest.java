package io.raftoral.workflow.internal.annotated;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.lint.LintPolicy;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The lint checks a class when it is registered. */
class RegistrationLintTest {
  interface Bank {
    String charge(String order);
  }

  @DistributedWorkflow
  static class Careless {
    private final Bank bank;

    Careless(Bank bank) {
      this.bank = bank;
    }

    public String run(String order) {
      return bank.charge(order);
    }
  }

  @DistributedWorkflow
  static class Flowing {
    public void run(Stream<String> orders) {}
  }

  /** Imitates the tool annotation of AI libraries. */
  @Retention(RetentionPolicy.RUNTIME)
  @interface Tool {}

  @DistributedWorkflow
  static class Agent {
    public String run(String question) {
      return question;
    }

    @Tool
    public long time() {
      return System.nanoTime();
    }
  }

  @Test
  void agentToolsAreLintedAsWorkflowCodeButAreNotEntryMethods() {
    assertThatThrownBy(() -> register(Agent.class, LintPolicy.DEFAULT))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("[clock] System.nanoTime() in RegistrationLintTest.Agent.time");
    assertThat(register(Agent.class, LintPolicy.parse("clock=off"))).isEqualTo("Agent");
    assertThat(WorkflowClass.of(Agent.class).entry().getName()).isEqualTo("run");
  }

  private static String register(Class<?> type, LintPolicy policy, Object... services) {
    return Registration.of(type, true, policy, services).name();
  }

  @Test
  void aPolicyCanReduceErrorsToWarnings() {
    Bank bank = order -> order;

    assertThat(register(Careless.class, LintPolicy.parse("io=warning"), bank))
        .isEqualTo("Careless");
    assertThat(register(Flowing.class, LintPolicy.parse("warning"))).isEqualTo("Flowing");
  }

  @Test
  void aCallOfAServiceInWorkflowCodeIsRejected() {
    assertThatThrownBy(() -> register(Careless.class, LintPolicy.DEFAULT, (Bank) order -> order))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining(
            "[io] RegistrationLintTest.Bank.charge() on a constructor argument in")
        .hasMessageContaining("call it in a @SideEffect method");
  }

  @Test
  void aStreamParameterIsRejected() {
    assertThatThrownBy(() -> register(Flowing.class, LintPolicy.DEFAULT))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining(
            "the parameter of RegistrationLintTest.Flowing.run cannot be sent as JSON: a Stream is not serializable");
  }
}
