package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Owners;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Clusters in which each node owns a share of the workflows. */
class SimulatedOwnersTest {
  private static final Duration MONTH = Duration.ofDays(30);

  /** The nodes that charged each order, in sequence. */
  private final List<String> charges = new ArrayList<>();

  /** Charges now and a month later, and returns the nodes that did so. */
  private final WorkflowType<String, String> subscription =
      WorkflowType.of(
          "subscription",
          1,
          String.class,
          String.class,
          (context, customer) -> {
            String first =
                context
                    .sideEffect("charge", String.class, effect -> charge(effect.node()))
                    .withTimeout(Duration.ofHours(1))
                    .call();
            context.sleep(MONTH);
            return first
                + " "
                + context
                    .sideEffect("renew", String.class, effect -> charge(effect.node()))
                    .withTimeout(Duration.ofHours(1))
                    .call();
          });

  private final WorkflowType<String, String> render =
      WorkflowType.of(
              "render", 1, String.class, String.class, (_, page) -> page.toUpperCase(Locale.ROOT))
          .withRunsOn("gpu");

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .owners(Owners.EVERY_NODE)
          .register(subscription)
          .register(render)
          .reset(charges::clear)
          .build();

  private String charge(String node) {
    charges.add(node);
    return node;
  }

  @Test
  void simulatedNodesIgnorePlacementLabels() {
    assertThat(cluster.start(render, "page", "a").result()).isEqualTo("A");
  }

  @Test
  void eachNodeRunsTheSideEffectsOfItsWorkflows() {
    List<SimulatedRun<String>> runs = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      runs.add(cluster.start(subscription, "s" + i, "Ann"));
    }
    for (SimulatedRun<String> run : runs) {
      String owner = cluster.owner(run.id());
      assertThat(run.result()).isEqualTo(owner + " " + owner);
    }
    assertThat(charges).hasSize(40).contains("n1", "n2", "n3");
  }

  @Test
  void aDeadNodesWorkflowsFailOverWithoutAffectingOthers() {
    SimulatedRun<String> run = cluster.start(subscription, "s", "Ann");
    String otherId = "t";
    while (cluster.owner(otherId).equals(cluster.owner("s"))) {
      otherId += "t";
    }
    SimulatedRun<String> unaffectedRun = cluster.start(subscription, otherId, "Bob");
    cluster.advance(Duration.ofDays(1));

    String killedNode = cluster.killOwner("s");

    assertThat(run.result()).startsWith(killedNode + " ").doesNotEndWith(killedNode);
    assertThat(unaffectedRun.result())
        .isEqualTo(cluster.owner(otherId) + " " + cluster.owner(otherId));
    assertThat(charges).hasSize(4);
  }

  @ParameterizedTest
  @EnumSource(EffectMoment.class)
  void aCrashAtASideEffectKillsTheNodeThatRunsIt(EffectMoment moment) {
    String id = "s";
    while (cluster.owner(id).equals(cluster.leader())) {
      id += "s";
    }
    String owner = cluster.owner(id);
    String leader = cluster.leader();
    cluster.killLeader(moment, "charge");

    String result = cluster.start(subscription, id, "Ann").result();

    assertThat(result.startsWith(owner)).isEqualTo(moment == EffectMoment.AFTER);
    assertThat(charges).hasSize(moment == EffectMoment.DURING ? 3 : 2);
    assertThat(cluster.leader()).isEqualTo(leader);
  }

  @ParameterizedTest
  @EnumSource(Disaster.class)
  void workflowsSurviveADisasterAtEveryStep(Disaster disaster) {
    WorkflowType<String, String> order =
        WorkflowType.of(
            "order",
            1,
            String.class,
            String.class,
            (context, item) -> {
              context.replicated("item", String.class, "").set(item);
              return context
                  .sideEffect("ship", String.class, effect -> item + " shipped")
                  .withTimeout(Duration.ofHours(1))
                  .call();
            });
    try (SimulatedCluster orderCluster =
        SimulatedCluster.of(3).owners(Owners.EVERY_NODE).register(order).build().open()) {
      orderCluster.everyStepOf(order, "o", "pen").survives(disaster);
    }
  }

  @Test
  void advancingTimeCompletesAllWorkThatBecomesDue() {
    List<String> pages = new ArrayList<>();
    WorkflowType<String, String> pager =
        WorkflowType.of(
            "pager",
            1,
            String.class,
            String.class,
            (context, who) -> {
              for (int i = 0; i < 3; i++) {
                context
                    .sideEffect("page", Boolean.class, effect -> pages.add(who))
                    .withTimeout(Duration.ofHours(1))
                    .call();
                context.sleep(Duration.ofHours(4));
              }
              return who;
            });
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3).owners(Owners.EVERY_NODE).register(pager).build().open()) {
      String id = "a";
      while (cluster.owner(id).equals(cluster.leader())) {
        id += "a";
      }
      cluster.start(pager, id, id);
      cluster.advance(Duration.ofHours(7));
      assertThat(pages).hasSize(2);
      cluster.advance(Duration.ofHours(2));
      assertThat(pages).hasSize(3);
    }
  }
}
