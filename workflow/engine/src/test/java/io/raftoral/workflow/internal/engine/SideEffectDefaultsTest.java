package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Set;
import java.util.StringJoiner;
import org.junit.jupiter.api.Test;

/** Every side effect here fails with its attempt number, which shows the policy that applied. */
class SideEffectDefaultsTest {
  static void failAttempt() {
    throw new IllegalStateException(String.valueOf(Workflow.attempt()));
  }

  @SideEffectDefaults(timeout = "1m", retry = @Retry(attempts = 4))
  interface Bank {
    @SideEffect
    void charge();
  }

  static class Mail {
    @SideEffect(totalTimeout = "1m")
    void send() {
      failAttempt();
    }
  }

  @SideEffectDefaults(timeout = "1m", retry = @Retry(attempts = 2))
  abstract static class Root {}

  abstract static class Base extends Root {
    @SideEffect
    void inherited() {
      failAttempt();
    }
  }

  @DistributedWorkflow
  @SideEffectDefaults(
      timeout = "1m",
      finishOnCancel = true,
      retry = @Retry(attempts = 3, notOn = IllegalArgumentException.class))
  static class Order extends Base {
    private final Bank bank;

    Order(Bank bank) {
      this.bank = bank;
    }

    public String run() {
      StringJoiner attempts = new StringJoiner(" ");
      for (Runnable step :
          List.<Runnable>of(
              () -> step(),
              () -> step(1),
              () -> step(this),
              this::rejected,
              this::inherited,
              bank::charge,
              new Mail()::send)) {
        try {
          step.run();
        } catch (IllegalStateException | IllegalArgumentException failed) {
          attempts.add(failed.getMessage());
        }
      }
      return attempts.toString();
    }

    @SideEffect
    private void step() {
      failAttempt();
    }

    @SideEffect(retry = @Retry(attempts = 1, backoff = "0s"))
    void step(int overload) {
      failAttempt();
    }

    @SideEffect(timeout = "", heartbeatTimeout = "1m", finishOnCancel = false)
    static void step(Order woven) {
      failAttempt();
    }

    @SideEffect(finishOnCancel = true)
    void rejected() {
      throw new IllegalArgumentException(String.valueOf(Workflow.attempt()));
    }
  }

  @Test
  void eachMethodGetsTheDefaultsOfItsDeclaringClassUnlessItSetsTheAttribute() {
    TestCluster cluster =
        TestCluster.of(3, WorkflowType.of(Order.class, (Bank) SideEffectDefaultsTest::failAttempt));
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.submit("Order", "w", "null");
    cluster.advance(120_000);

    assertThat(cluster.describe(1, "w").result()).isEqualTo("\"3 1 3 1 2 4 6\"");
  }

  @SideEffectDefaults(timeout = "1s")
  static class ConfiguredBank implements Bank {
    @Override
    public void charge() {}
  }

  @Test
  void defaultsThatTheDeclaredTypeWouldHideAreRejected() {
    assertThatThrownBy(() -> WorkflowType.of(Order.class, new ConfiguredBank()))
        .hasMessageContaining("ConfiguredBank.charge would be ignored");
  }

  @DistributedWorkflow
  @SideEffectDefaults(timeout = "1m", finishOnCancel = true)
  static class Unbounded {
    public void run() {
      step();
    }

    @SideEffect(timeout = "", heartbeatTimeout = "1m")
    void step() {}
  }

  @Test
  void theCombinedOptionsAreValidated() {
    assertThatThrownBy(() -> WorkflowType.of(Unbounded.class))
        .hasMessageContaining("Unbounded.step: finishOnCancel requires a timeout");
  }

  @Test
  void everySharedAttributeHasTheSameDefaultOnClassesAndMethods() throws NoSuchMethodException {
    Set<String> perMethod = Set.of("name", "delivery", "verify", "limitKey", "noOp", "readOnly");
    for (Method attribute : SideEffect.class.getDeclaredMethods()) {
      if (!perMethod.contains(attribute.getName())) {
        assertThat(SideEffectDefaults.class.getMethod(attribute.getName()).getDefaultValue())
            .isEqualTo(attribute.getDefaultValue());
      }
    }
  }
}
