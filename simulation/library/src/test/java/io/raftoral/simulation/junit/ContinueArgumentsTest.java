package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.ContinueOptions;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The entry method's parameters decide what the arguments of a continuation mean. */
class ContinueArgumentsTest {
  @DistributedWorkflow
  static class Child {
    public String run() {
      Workflow.sleep(Duration.ofSeconds(1));
      return "inherited";
    }
  }

  @DistributedWorkflow
  static class Parent {
    @SuppressWarnings("NullAway") // Java binds a literal null to the options
    public String run(int round, @Nullable String form) {
      if (round > 1) {
        return form == null ? "none" : Workflow.child("c", String.class).result();
      }
      Workflow.startChild(Child::run, "c");
      ContinueOptions options = ContinueOptions.DEFAULT.withChildren();
      return switch (form) {
        case "array" -> Workflow.continueAsNew(new Object[] {2, form}, options);
        case "options" -> Workflow.continueAsNew(2, form, options);
        default -> Workflow.continueAsNew(2, null);
      };
    }
  }

  @DistributedWorkflow
  @AllowNondeterminism(reason = "reaches the check at run time", rules = "value")
  static class Surplus {
    public String run(int round, String form) {
      return Workflow.continueAsNew(round + 1, form, "surplus");
    }
  }

  @DistributedWorkflow
  static class OptionsAsInput {
    public boolean run(int round, String name, ContinueOptions options) {
      return round > 1
          ? options.children()
          : Workflow.<Boolean>continueAsNew(2, name, options.withChildren());
    }
  }

  private static VirtualCluster open() {
    return VirtualCluster.of(1).register(Child.class).register(Parent.class).open();
  }

  @ParameterizedTest
  @CsvSource({"array,inherited", "options,inherited", "null,none"})
  void theNextRunGetsItsArgumentsAndOptions(String form, String result) {
    try (VirtualCluster cluster = open()) {
      assertThat(cluster.client().start(Parent::run, "p", 1, form).result()).isEqualTo(result);
    }
  }

  @Test
  void aWrongNumberOfArgumentsIsExplained() {
    try (VirtualCluster cluster = VirtualCluster.of(1).register(Surplus.class).open()) {
      assertThatThrownBy(() -> cluster.client().start(Surplus::run, "p", 1, "more").result())
          .hasMessageContaining("3 arguments, but its entry method has 2 parameters");
    }
  }

  @Test
  void optionsThatTheEntryMethodDeclaresRemainAnArgument() {
    try (VirtualCluster cluster = VirtualCluster.of(1).register(OptionsAsInput.class).open()) {
      cluster.client().start(OptionsAsInput.class, "p", 1, "a", ContinueOptions.DEFAULT);

      assertThat(cluster.client().handle("p").result()).isEqualTo("true");
    }
  }
}
