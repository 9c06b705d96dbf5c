package io.raftoral.workflow.internal.engine.owners;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tag;
import net.jqwik.api.statistics.Statistics;

/** Generates measurements, elections, outages and restarts. */
class EjectionProperties {
  enum Kind {
    DISK,
    LINK,
    HEAL,
    ELECT,
    RESTART,
    DOWN
  }

  record Event(Kind kind, int node, int ms, int seconds) {}

  @Provide
  Arbitrary<List<Event>> events() {
    return Combinators.combine(
            Arbitraries.of(Kind.class),
            Arbitraries.integers().between(1, 3),
            Arbitraries.of(10, 50, 300, 2_000),
            Arbitraries.integers().between(1, 20))
        .as(Event::new)
        .list()
        .ofSize(25);
  }

  @Property(tries = 15, seed = "1")
  void equalDegradationEjectsNobody(@ForAll("events") List<Event> events) {
    assertThat(ejections(events, true, true)).isZero();
  }

  @Property(tries = 15, seed = "1")
  void nobodyIsEjectedWithoutTheSwitch(@ForAll("events") List<Event> events) {
    assertThat(ejections(events, false, false)).isZero();
  }

  @Property(tries = 30, seed = "1")
  @Tag("long")
  void ejectionsAreThirtySecondsApartUnlessTheNodeRestarts(@ForAll("events") List<Event> events) {
    long restarts = events.stream().filter(event -> event.kind == Kind.RESTART).count();
    long ejections = ejections(events, true, false);
    assertThat(ejections)
        .isLessThanOrEqualTo(1 + restarts + events.stream().mapToInt(Event::seconds).sum() / 30);
    Statistics.collect(ejections > 0);
    Statistics.coverage(coverage -> coverage.check(true).count(count -> count > 5));
  }

  private static int ejections(List<Event> events, boolean enabled, boolean equal) {
    DetectorCluster cluster = new DetectorCluster(3);
    cluster.enabled = enabled;
    for (Event event : events) {
      DetectorCluster.Node target = cluster.node(event.node);
      List<DetectorCluster.Node> affected = equal ? cluster.nodes : List.of(target);
      switch (event.kind) {
        case DISK -> affected.forEach(node -> node.syncMs = event.ms);
        case LINK -> affected.forEach(node -> node.delayMs = event.ms);
        case HEAL ->
            cluster.nodes.forEach(node -> {
              node.syncMs = 2;
              node.delayMs = 0;
            });
        case ELECT -> cluster.elect(event.node);
        case RESTART -> target.restart();
        case DOWN -> target.up = false;
      }
      cluster.run(event.seconds);
      target.up = true;
    }
    return cluster.ejections;
  }
}
