package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.lint.LintPolicy;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Registration of a plain workflow reports lossy value types and non-deterministic code. */
class RegisteredValuesTest {
  interface Animal {}

  private static final WorkflowType<List<Animal>, String> LOSSY_WORKFLOW =
      WorkflowType.of(
              "losing",
              1,
              new TypeRef<List<Animal>>() {},
              new TypeRef<String>() {},
              (_, animals) -> String.valueOf(animals))
          .withQuery("later", CompletableFuture.class, (run, none) -> new CompletableFuture<>());

  private static final WorkflowType<String, String> VALID_WORKFLOW = FineWorkflow.TYPE;

  /** A separate class, because the lint checks all workflows of a class together. */
  private static final class FineWorkflow {
    static final WorkflowType<String, String> TYPE =
        WorkflowType.of("fine", 1, String.class, String.class, (context, text) -> text);
  }

  private static final class LossyStep {
    static final WorkflowType<String, String> TYPE =
        WorkflowType.of(
            "step",
            1,
            String.class,
            String.class,
            (context, _) ->
                String.valueOf(
                    context
                        .sideEffect("free", BitSet.class, _ -> new BitSet())
                        .withTimeout(Duration.ofMinutes(10))
                        .call()));
  }

  private static final class Clock {
    static final WorkflowType<String, Long> TYPE =
        WorkflowType.of("clock", 1, String.class, Long.class, (context, text) -> System.nanoTime());
  }

  @Test
  void nonDeterministicCodeIsAnErrorUnlessThePolicyAllowsIt() {
    NodeBuilder lenient = Raftoral.node("n1").lint(LintPolicy.parse("clock=warning"));
    assertThat(lenient.register(Clock.TYPE)).isSameAs(lenient);
    assertThatThrownBy(() -> Raftoral.node("n1").register(Clock.TYPE))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageStartingWith("workflow type clock version 1 is not deterministic:")
        .hasMessageContaining(
            "[clock] System.nanoTime() in RegisteredValuesTest.Clock (RegisteredValuesTest.java:")
        .hasMessageContaining("use context.now()");
  }

  @Test
  void aWorkflowWithLossyValuesRegistersIfThePolicyAllowsIt() {
    NodeBuilder node = Raftoral.node("n1").lint(LintPolicy.parse("value=warning"));
    assertThat(node.register(LOSSY_WORKFLOW)).isSameAs(node);
  }

  @Test
  void allLossyDeclaredTypesAreReportedTogether() {
    NodeBuilder node = Raftoral.node("n1");
    assertThat(node.register(VALID_WORKFLOW)).isSameAs(node);
    assertThatThrownBy(() -> node.register(LOSSY_WORKFLOW))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("workflow type losing version 1")
        .hasMessageContaining(
            "its input would be lost: RegisteredValuesTest.Animal is an interface")
        .hasMessageContaining("the result of query later would be lost: a CompletableFuture");
  }

  @Test
  void aLossyStepResultIsAnErrorUnderAStrictPolicy() {
    assertThatThrownBy(
            () -> Raftoral.node("n1").lint(LintPolicy.parse("error")).register(LossyStep.TYPE))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("sideEffect(…) in RegisteredValuesTest");
  }
}
