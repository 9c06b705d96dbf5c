package io.raftoral.workflow.internal.annotated;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.lint.LintPolicy;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated
class RegistrationTest {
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

  @DistributedWorkflow
  static class WithOneAccessor {
    private boolean paid;

    public boolean isPaid() {
      return paid;
    }

    void run() {
      paid = true;
    }
  }

  @DistributedWorkflow
  static class WithPackagePrivateEntry {
    private boolean paid;

    public boolean isPaid() {
      return paid;
    }

    public void setPaid(boolean paid) {
      this.paid = paid;
    }

    void run() {}
  }

  @DistributedWorkflow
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
    }
  }

  /** Releases up to 0.10.0 chose either method, depending on the edition. */
  @Test
  void aLonePublicAccessorAndANonPublicMethodAreAmbiguous() {
    assertThatThrownBy(() -> WorkflowType.of(WithOneAccessor.class))
        .hasMessageContaining("2 candidate entry methods, isPaid(), run(): keep one public");
  }

  @Test
  void jobsLogNothing() {
    var task =
        TaskType.of("mail", String.class, String.class)
            .withTimeout(Duration.ofDays(1))
            .withRetry(RetryPolicy.NONE);
    assertThat(logOf(task.asJob(), task.asJob((to, _) -> to))).isEmpty();
  }

  @Test
  void thePolicyCanLowerAnErrorToAWarning() {
    Runnable service = () -> {};
    assertThatThrownBy(() -> WorkflowType.of(CallsAService.class, service))
        .hasMessageContaining("on a constructor argument");
    assertThat(
            Registration.of(CallsAService.class, true, LintPolicy.parse("io=warning"), service)
                .name())
        .isEqualTo("CallsAService");
  }

  static class PlainTypes {
    static final WorkflowType<String, Long> CLOCK =
        WorkflowType.of("clock", 1, String.class, Long.class, (_, _) -> System.nanoTime());
    static final WorkflowType<String, Long> CONSTANT =
        WorkflowType.of("constant", 1, String.class, Long.class, (_, _) -> 1L);

    /** Its lambda is not an argument of the call, so it cannot be told from the others. */
    static final List<WorkflowCode<String, Long>> UNIDENTIFIED = List.of((_, _) -> 2L);
  }

  @Test
  void aFindingInPlainCodeIsAnErrorOnlyIfItCertainlyBelongsToTheType() {
    assertThatThrownBy(() -> PlainValues.check(PlainTypes.CLOCK, LintPolicy.DEFAULT))
        .hasMessageContainingAll("[clock]", "rules = \"clock\"");
    PlainValues.check(PlainTypes.CONSTANT, LintPolicy.DEFAULT);
    var unidentified =
        WorkflowType.of("other", 1, String.class, Long.class, PlainTypes.UNIDENTIFIED.getFirst());
    PlainValues.check(unidentified, LintPolicy.DEFAULT);
    assertThatThrownBy(() -> PlainValues.check(unidentified, STRICT))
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
