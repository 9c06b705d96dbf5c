package io.raftoral.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class DemoObserverTest {
  private final List<String> announced = new ArrayList<>();
  private final DemoObserver observer = new DemoObserver("demo/", announced::add);
  private final DemoObserver.Listener n1 = observer.listener();
  private final DemoObserver.Listener n2 = observer.listener();

  @Test
  void theKillIsTriggeredAtTheRequestedPoint() {
    observer.killAfter(2);
    n1.checkpointApplied("n1", "demo/A", 1, 2);
    n2.checkpointApplied("n2", "demo/A", 1, 2);
    n1.checkpointApplied("n1", "older/A", 1, 2);
    assertThat(observer.killMoment().getCount()).isOne();

    n1.checkpointApplied("n1", "demo/A", 2, 2);

    assertThat(observer.killMoment().getCount()).isZero();
    assertThat(observer.count()).isEqualTo(2);
  }

  @Test
  void failoverIsOverWithTheFirstCheckpointOfAWorkflowThatWasTakenOver() {
    n1.activated("n1", 2);
    n1.checkpointApplied("n1", "demo/A", 1, 2);
    DemoObserver.Kill kill = observer.killed("n1", 2);
    n1.detach();
    n2.checkpointApplied("n2", "demo/A", 2, 2);
    assertThat(observer.failoverNanos())
        .as("a checkpoint with the old fencing token does not end the failover")
        .isEmpty();

    n2.activated("n2", 3);
    n2.checkpointApplied("n2", "demo/A", 3, 3);

    assertThat(observer.failoverNanos()).isPresent();
    assertThat(observer.failoverOf()).isEqualTo("demo/A");
    assertThat(kill.token()).isEqualTo(2);
    assertThat(kill.acknowledged()).containsOnlyKeys("demo/A");
    assertThat(kill.acknowledged().get("demo/A")).containsOnlyKeys(1L);
    assertThat(announced).containsExactly("n1 is leader in term 2", "n2 is leader in term 3");
  }

  @Test
  void aProbeMeasuresTheFailoverButDoesNotCountAsAnOrder() {
    observer.killed("n1", 2);
    n2.checkpointApplied("n2", observer.probePrefix() + 1, 0, 3);
    assertThat(observer.failoverNanos())
        .as("a start does not end the failover, because it needs no owner")
        .isEmpty();
    n2.checkpointApplied("n2", observer.probePrefix() + 1, 1, 3);

    assertThat(observer.failoverNanos()).isPresent();
    assertThat(observer.count()).isZero();
  }

  @Test
  void onlyOrdersThatChangeOwnersWhileTheNodeIsDownCountAsTakenOver() {
    List.of("demo/moved", "demo/stayed", "demo/rebalanced")
        .forEach(id -> n1.checkpointApplied("n1", id, 1, 2));
    observer.killed("n1", 2);
    n2.checkpointApplied("n2", "demo/moved", 2, 3);
    n2.checkpointApplied("n2", "demo/moved", 3, 3);
    n2.checkpointApplied("n2", "demo/stayed", 2, 2);
    n2.checkpointApplied("n2", "demo/new", 1, 3);
    n2.checkpointApplied("n2", "demo/new", 2, 3);
    observer.restarting();
    n2.checkpointApplied("n2", "demo/rebalanced", 2, 4);
    n2.checkpointApplied("n2", "demo/rebalanced", 3, 4);

    assertThat(observer.takenOver()).containsExactly("demo/moved");
  }

  @Test
  void eventsFromAKilledNodeAreIgnored() {
    n1.activated("n1", 2);
    observer.killed("n1", 2);
    n1.detach();

    n1.checkpointApplied("n1", "demo/A", 1, 2);
    n1.deactivated("n1", 2);
    n1.activated("n1", 9);
    n1.failed("n1", new IllegalStateException("killed"));

    assertThat(observer.count()).isZero();
    assertThat(observer.problems()).isEmpty();
    assertThat(observer.leader()).isEmpty();
    assertThat(observer.periods()).singleElement().matches(LeaderPeriod::killed);
  }

  @Test
  void aPositionThatIsWrittenTwiceIsAProblem() {
    n1.checkpointApplied("n1", "demo/A", 1, 2);
    n2.checkpointApplied("n2", "demo/A", 1, 3);

    assertThat(observer.problems())
        .containsExactly(
            "position 1 of demo/A was committed in term 2, and again in term 3 (seen on n2)");
  }

  @Test
  void theNodeWithTheHighestTermIsTheLeader() {
    n1.activated("n1", 2);
    n2.activated("n2", 3);
    assertThat(observer.leader()).contains("n2");

    n2.deactivated("n2", 3);
    assertThat(observer.leader()).contains("n1");
  }
}
