package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ReplicatedList;
import io.raftoral.workflow.ReplicatedMap;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.internal.annotated.Registration;
import io.raftoral.workflow.lint.LintPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A divergence in an annotated workflow is reported with its original source line. */
class AnnotatedDivergenceTest {
  /** Gives each replica a different number. */
  private static final AtomicInteger RUNS = new AtomicInteger();

  @DistributedWorkflow
  static class Careless {
    @Replicated private int field;
    private final ReplicatedList<Integer> list = new ReplicatedList<>("list");
    private final ReplicatedMap<String, Integer> map = new ReplicatedMap<>("map");

    public void run(String how) {
      int drawn = RUNS.incrementAndGet();
      switch (how) {
        case "field" -> field = drawn;
        case "increment" -> {
          field = 1;
          field += drawn;
        }
        case "list" -> list.add(drawn);
        case "map" -> map.put("drawn", drawn);
        case "sleep" -> {
          if (drawn % 2 == 0) {
            Workflow.sleep(Duration.ofSeconds(1));
          } else {
            Workflow.now();
          }
        }
        case "compute" -> Workflow.compute("compute" + drawn, Integer.class, () -> 1);
        case "effect" -> {
          if (drawn % 2 == 0) {
            one();
          } else {
            two();
          }
        }
        case "lambda" -> List.of(1).forEach(each -> field = drawn);
        case "helper" -> new Helper().assign(this, drawn);
        default -> throw new IllegalArgumentException(how);
      }
      Workflow.receive("never", String.class);
    }

    @SideEffect(timeout = "1h")
    void one() {}

    @SideEffect(timeout = "1h")
    void two() {}
  }

  private static final class Helper {
    private void assign(Careless workflow, int drawn) {
      workflow.field = drawn;
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "field",
        "increment",
        "list",
        "map",
        "sleep",
        "compute",
        "effect",
        "lambda",
        "helper"
      })
  void namesTheLineOfTheWorkflow(String how) {
    TestCluster cluster = TestCluster.of(3, Registration.of(Careless.class, true, LintPolicy.NONE));
    cluster.elect(1);
    cluster.settle();
    cluster.submit("Careless", "w", '"' + how + '"');
    cluster.settle();

    List<RunProblem> problems =
        List.of(2, 3).stream()
            .map(node -> cluster.engine(node).views().replica("w").problem())
            .filter(Objects::nonNull)
            .toList();
    assertThat(problems)
        .isNotEmpty()
        .allSatisfy(each -> {
          assertThat(each.line())
              .containsPattern(
                  "AnnotatedDivergenceTest\\$(Careless|Helper)\\..*\\(AnnotatedDivergenceTest.java:\\d+\\)");
          assertThat(each.message()).contains(each.line());
        });
  }
}
