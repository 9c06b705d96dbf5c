package io.raftoral.workflow.annotated;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.base.OldRules;
import io.raftoral.workflow.lint.LintPolicy;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated
class EditionRegistrationTest {
  private static final LintPolicy STRICT = LintPolicy.parse("error");

  /** Has the accessors that Lombok generates. */
  @DistributedWorkflow
  static class WithAccessors {
    private String status = "";

    public String getStatus() {
      return status;
    }

    public void setStatus(String status) {
      this.status = status;
    }

    public void run() {}
  }

  @DistributedWorkflow(edition = 2)
  static class WithPackagePrivateEntry {
    private boolean paid;

    public boolean isPaid() {
      return paid;
    }

    void run() {
      paid = true;
    }
  }

  @DistributedWorkflow(edition = 2)
  static class CallsAService {
    private final Runnable service;

    CallsAService(Runnable service) {
      this.service = service;
    }

    public void run() {
      service.run();
    }
  }

  @Test
  void accessorsAreNotEntryMethods() {
    for (Class<?> each : List.of(WithAccessors.class, WithPackagePrivateEntry.class)) {
      assertThat(WorkflowClass.of(each).entry().getName()).isEqualTo("run");
      assertThat(LoadedShape.of(each).entry()).hasFieldOrPropertyWithValue("name", "run");
    }
  }

  @Test
  void anUndeclaredEditionIsLoggedOnce() {
    var type = WorkflowType.of(WithAccessors.class);
    assertThat(logOf(type.withOldRules(OldRules.EDITION_1), type.withOldRules(OldRules.EDITION_2)))
        .isEmpty();
    assertThat(logOf(type, type)).containsOnlyOnce("@DistributedWorkflow(edition = 3)");
  }

  @Test
  void jobsLogNothing() {
    var task = TaskType.of("mail", String.class, String.class).withRetry(RetryPolicy.NONE);
    assertThat(logOf(task.asJob(), task.asJob((to, _) -> to))).isEmpty();
  }

  @Test
  void theStrictestPolicyAcceptsComputeInABranch() {
    assertThat(Registration.of(LintWarningsTest.Lengths.class, true, STRICT).name())
        .isEqualTo("Lengths");
  }

  @Test
  void editionTwoRejectsWhatJavacRejectsUnlessThePolicyAllowsIt() {
    Runnable service = () -> {};
    assertThatThrownBy(() -> WorkflowType.of(CallsAService.class, service))
        .hasMessageContaining("on a constructor argument");
    assertThat(
            Registration.of(CallsAService.class, true, LintPolicy.parse("io=warning"), service)
                .edition())
        .isEqualTo(2);
    var plain = WorkflowType.of("clock", 1, String.class, Long.class, (_, _) -> System.nanoTime());
    PlainValues.check(plain.withOldRules(OldRules.EDITION_1), LintPolicy.DEFAULT);
    assertThatThrownBy(
            () -> PlainValues.check(plain.withOldRules(OldRules.EDITION_2), LintPolicy.DEFAULT))
        .hasMessageContaining("[clock]");
  }

  private static String logOf(WorkflowType<?, ?>... types) {
    PrintStream original = System.err;
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
    try {
      List.of(types).forEach(each -> PlainValues.check(each, STRICT));
    } finally {
      System.setErr(original);
    }
    return log.toString(StandardCharsets.UTF_8);
  }
}
