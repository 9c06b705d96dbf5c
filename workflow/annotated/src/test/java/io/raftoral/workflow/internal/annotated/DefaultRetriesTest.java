package io.raftoral.workflow.internal.annotated;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import io.raftoral.workflow.annotation.Signal;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class DefaultRetriesTest {
  @Retention(RetentionPolicy.RUNTIME)
  @interface Tool {}

  @SideEffectDefaults(timeout = "10s")
  static class Payments {
    @SideEffect
    void charge() {}

    @SideEffect
    void refund() {}

    @SideEffect(retry = @Retry(attempts = 1))
    void reserve() {}

    @SideEffect
    void usedInsideAStep() {}

    @SideEffect
    void unused() {}
  }

  @SideEffectDefaults(timeout = "10s", retry = @Retry(attempts = 3))
  static class Mail {
    @SideEffect
    void send() {}
  }

  static class Base {
    @SideEffect(timeout = "10s")
    void audit() {}

    @SideEffect(timeout = "10s")
    void archive() {}
  }

  @DistributedWorkflow
  static class Sale extends Base {
    private final Payments payments;
    private final Mail mail;

    Sale(Payments payments, Mail mail) {
      this.payments = payments;
      this.mail = mail;
    }

    public void run() {
      payments.reserve();
      List.of(1).forEach(_ -> payments.charge());
      mail.send();
      ship();
      print();
      audit();
      archive();
    }

    @Signal
    public void cancel() {
      payments.refund();
    }

    @SideEffect(timeout = "10s")
    void ship() {
      payments.usedInsideAStep();
    }

    @SideEffect(timeout = "10s", delivery = Delivery.AT_MOST_ONCE)
    void print() {}

    @Override
    @SideEffect(timeout = "10s", retry = @Retry(attempts = 1))
    void archive() {}

    @Tool
    @SideEffect(timeout = "10s")
    void lookUp() {}
  }

  @Test
  void ownInheritedAndServiceStepsAreListedUnlessTheyGetNoDefaultPolicy() {
    assertThat(DefaultRetries.of(WorkflowType.of(Sale.class, new Payments(), new Mail())))
        .isEqualTo(
            new DefaultRetries(
                List.of("Base.audit", "Payments.charge", "Payments.refund", "Sale.ship"), true));
  }

  @DistributedWorkflow
  static class Mixed {
    public void run() {
      ship();
      Steps.bill();
    }

    @SideEffect(timeout = "10s")
    void ship() {}
  }

  static class Steps {
    static void bill() {
      Workflow.context()
          .sideEffect("bill", String.class, _ -> "billed")
          .withTimeout(Duration.ofSeconds(10))
          .call();
    }
  }

  @Test
  void aStepOfThePlainApiMakesTheListIncomplete() {
    assertThat(DefaultRetries.of(WorkflowType.of(Mixed.class)))
        .isEqualTo(new DefaultRetries(List.of("Mixed.ship"), false));
    var plain = WorkflowType.of("echo", 1, String.class, String.class, (_, input) -> input);
    assertThat(DefaultRetries.of(plain)).isEqualTo(new DefaultRetries(List.of(), false));
  }

  interface Stage {
    void execute();
  }

  @DistributedWorkflow
  @AllowNondeterminism(reason = "stages are workflow code", rules = "io")
  static class Pipeline {
    private final Stage stage;

    Pipeline(Stage stage) {
      this.stage = stage;
    }

    public void run() {
      stage.execute();
    }
  }

  @Test
  void aCallOfUnknownWorkflowCodeMakesTheListIncomplete() {
    Stage stage = Steps::bill;
    assertThat(DefaultRetries.of(WorkflowType.of(Pipeline.class, stage)).isComplete()).isFalse();
  }
}
