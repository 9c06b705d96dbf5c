package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RunDivergence;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.internal.annotated.Registration;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.lint.LintPolicy;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Replicas compare the arguments of side effects. */
class ArgumentsTest {
  /** Gives each replica a different number. */
  private static final AtomicInteger RUNS = new AtomicInteger();

  record Order(String id, List<Integer> cents) {}

  record Envelope(String id, Object inside) {}

  /** Has getters, but is not a value type. */
  public static final class Connection {
    private final int port = RUNS.incrementAndGet();

    public int getPort() {
      return port;
    }
  }

  @DistributedWorkflow
  static class Shop {
    public String run(String how) {
      int drawn = RUNS.incrementAndGet();
      switch (how) {
        case "number" -> number("same", drawn);
        case "record" -> any(new Order("o", List.of(1, drawn)));
        case "list" -> any(List.of("a" + drawn));
        case "map" -> any(Map.of("a", drawn));
        case "array" -> any(new byte[] {(byte) drawn});
        case "loop" -> {
          for (int i = 0; i < 10; i++) {
            number("same", drawn);
          }
        }
        case "same" -> {
          number("same", 7);
          any(new Order("o", List.of(1, 2)));
          any(Map.of("a", new Order("o", List.of()), "b", Set.of(1, 2, 3)));
        }
        case "object" -> any(new Object());
        case "lambda" -> any((Supplier<Integer>) () -> drawn);
        case "connection" -> any(new Connection());
        case "inside" -> any(new Envelope("h", new Connection()));
        case "thread" -> any(Thread.currentThread());
        case "order of a set" -> {
          List<String> names = new ArrayList<>(List.of("Aa", "BB", "C", "D"));
          Collections.rotate(names, drawn);
          any(new HashSet<>(names));
        }

        default -> throw new IllegalArgumentException(how);
      }
      return "done";
    }

    @SideEffect(timeout = "1h")
    void number(String text, int cents) {}

    @SideEffect(timeout = "1h")
    void any(Object value) {}
  }

  /** A later build of the workflow, which passes different arguments. */
  @DistributedWorkflow(name = "Shop")
  static class LaterShop extends Shop {
    @Override
    public String run(String how) {
      number("the same, and more", 7);
      any(new Order("o", List.of(1, 2, 3)));
      any(Map.of());
      return "done";
    }
  }

  private static TestCluster run(TestCluster cluster, String how) {
    cluster.elect(1);
    cluster.settle();
    cluster.announceAll();
    cluster.advance(3_000);
    Holder owner = cluster.engine(1).ownership().owners().owner(KeyLayout.slot("w"));
    byte[] input = ('"' + how + '"').getBytes(StandardCharsets.UTF_8);
    var _ =
        cluster
            .engine(owner == null ? 1 : (int) owner.node())
            .requests()
            .execute(new Request.Start("Shop", 0, "w", input));
    cluster.advance(1_000);
    assertThat(cluster.describe(1, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
    return cluster;
  }

  private static TestCluster cluster() {
    return TestCluster.unopened(
        3, config -> config, Registration.of(Shop.class, true, LintPolicy.NONE));
  }

  @ParameterizedTest
  @ValueSource(strings = {"number", "record", "list", "map", "array", "loop"})
  void anArgumentMismatchIsReportedImmediatelyAndTheRunContinues(String how) {
    TestCluster cluster = run(cluster().open(), how);
    List<RunDivergence> divergences = cluster.describe(1, "w").divergences();
    assertThat(divergences).extracting(RunDivergence::node).containsExactlyInAnyOrder("n2", "n3");
    assertThat(divergences)
        .allSatisfy(each -> {
          assertThat(each.problem().message())
              .contains("argument ", " of @SideEffect Shop.", "ArgumentsTest.java:");
          assertThat(each.problem().line()).contains("ArgumentsTest$Shop.run(ArgumentsTest.java:");
        });
    assertThat(cluster.engine(2).status().blockedRuns()).isZero();
    assertThat(cluster.engine(2).status().divergences()).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"same", "object", "lambda", "connection", "inside", "thread", "order of a set"})
  void equalOrNonSerializableArgumentsAreNotAMismatch(String how) {
    TestCluster cluster = run(cluster().share().open(), how);
    assertThat(cluster.describe(1, "w").divergences()).isEmpty();
    assertThat(cluster.node(1).blocked).isEmpty();
    assertThat(cluster.node(2).blocked).isEmpty();
    assertThat(cluster.node(3).blocked).isEmpty();
  }

  @Test
  void whenEveryNodeOwnsRunsAMismatchIsReportedAndNoReplicaBlocks() {
    TestCluster cluster = run(cluster().share().open(), "number");
    assertThat(cluster.describe(1, "w").divergences()).hasSize(2);
    assertThat(
            cluster.node(1).blocked.size()
                + cluster.node(2).blocked.size()
                + cluster.node(3).blocked.size())
        .isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void argumentsAreNotComparedAcrossReleases(boolean everyNodeOwns) {
    TestCluster cluster = cluster();
    cluster.node(2).registered = List.of(Registration.of(LaterShop.class, true, LintPolicy.NONE));
    run((everyNodeOwns ? cluster.share() : cluster).open(), "same");
    assertThat(cluster.describe(1, "w").divergences()).isEmpty();
  }
}
