package io.raftoral.benchmarks.compare;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.benchmarks.load.Workload;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@NullMarked
class OrderLoadTest {
  @TempDir private Path directory;

  private TrialPlan plan(String variant) {
    return new TrialPlan(variant, directory, 256, 5, false, 0, 0, 0, 1, 2);
  }

  /** Closing the load checks the result and status of one more run. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "raftoral-orders",
        "raftoral-orders-every-node",
        "raftoral-orders-single",
        "raftoral-orders-remote"
      })
  @Tag("long")
  void orderWorkflowHasTheResultAndStatusThatPeersMustHave(String system) throws Exception {
    try (Workload load = RaftoralTrial.start(plan(SystemSetup.named(system).variant()))) {
      assertThat(load.run(2, 0, 0.2).refused()).isZero();
    }
  }

  @Test
  void wrongResultFailsTheTrial() {
    Workload load = new OrderLoad(plan(""), (_, order) -> order, _ -> "STEP_5", () -> {});
    assertThatThrownBy(() -> load.run(1, 0, 60)).hasMessageContaining("order-1 ended with");
  }

  @Test
  void wrongStatusFailsTheTrial() {
    Workload load =
        new OrderLoad(plan(""), (_, order) -> OrderLoad.process(order), _ -> "NEW", () -> {});
    assertThatThrownBy(load::close).hasMessage("order-1 ended with NEW instead of STEP_5");
  }

  @Test
  void everySystemHasItsOwnNameAndAMainClass() {
    assertThat(SystemSetup.ALL).extracting(SystemSetup::name).doesNotHaveDuplicates();
    for (SystemSetup system : SystemSetup.ALL) {
      String module = system.peer() == null ? "." : "peers/" + system.peer();
      assertThat(Path.of(module, "src/main/java", system.mainClass().replace('.', '/') + ".java"))
          .exists();
    }
  }
}
