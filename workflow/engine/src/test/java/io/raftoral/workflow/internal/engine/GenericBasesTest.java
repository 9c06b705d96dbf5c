package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowQuery;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import io.raftoral.workflow.internal.annotated.Registration;
import io.raftoral.workflow.internal.support.SignalTypes;
import io.raftoral.workflow.lint.LintPolicy;
import org.junit.jupiter.api.Test;

/** Workflow classes that extend a nested generic class. */
class GenericBasesTest {
  static class Shop {
    abstract static class Charging<T> {
      @SideEffect(timeout = "1h")
      protected T charge(T order) {
        return order;
      }

      public abstract T last();

      public abstract void change(T order);

      public abstract T replace(T order);
    }
  }

  @DistributedWorkflow
  static class Checkout extends Shop.Charging<String> {
    @Replicated private String order = "";

    public String run(String given) {
      order = given;
      return charge(given) + getClass().getSimpleName().isEmpty();
    }

    @Override
    @Query
    public String last() {
      return order;
    }

    @Override
    @Signal
    public void change(String other) {
      order = other;
    }

    @Override
    @Update
    public String replace(String other) {
      order = other;
      return other;
    }
  }

  @Test
  void inheritedSideEffectsRunAndInheritedHandlersCanBeOverridden() {
    WorkflowType<?, ?> type = Registration.of(Checkout.class, true, LintPolicy.NONE);
    assertThat(type.queries()).containsOnlyKeys("last");
    assertThat(type.queries().values())
        .extracting(WorkflowQuery::resultType)
        .containsExactly(String.class);
    assertThat(((SignalTypes) type.code()).signals())
        .containsOnlyKeys("change")
        .containsValue(String.class);
    assertThat(((SignalTypes) type.code()).updates())
        .containsOnlyKeys("replace")
        .containsValue(String.class);

    TestCluster cluster = TestCluster.of(3, type);
    cluster.elect(1);
    cluster.settle();
    cluster.submit("Checkout", "w", "\"milk\"");
    cluster.settle();
    assertThat(cluster.describe(2, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(cluster.describe(2, "w").result()).isEqualTo("\"milkfalse\"");
  }
}
