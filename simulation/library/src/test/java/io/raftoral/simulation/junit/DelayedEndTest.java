package io.raftoral.simulation.junit;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Operators learn when messages keep a run from ending, or its end holds messages back. */
class DelayedEndTest {
  private record Auction(int winner, List<RunWarning> warnings) {}

  private static WorkflowType<String, String> type(String name, WorkflowCode<String, String> code) {
    return WorkflowType.of(name, 1, String.class, String.class, code);
  }

  private static void step(WorkflowContext context, String name, Duration latency) {
    context
        .sideEffect(name, Boolean.class, _ -> SimulatedCall.taking(latency).call(() -> true))
        .withTimeout(ofSeconds(9))
        .call();
  }

  /** Sends bid {@code n} in second {@code n}. The auction is meant to close after ten seconds. */
  private static Auction auction(int lastBid, boolean announcesClosing) {
    var type =
        type(
            "auction",
            (context, _) -> {
              AtomicBoolean closed = new AtomicBoolean();
              AtomicInteger highest = new AtomicInteger();
              context.onSignal(
                  "bid",
                  Integer.class,
                  bid -> {
                    if (!closed.get()) {
                      step(context, "check", ofSeconds(3));
                      highest.set(bid);
                    }
                  });
              context.sleep(ofSeconds(10));
              closed.set(true);
              if (announcesClosing) {
                step(context, "announce", Duration.ZERO);
              }
              return "" + highest.get();
            });
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type).open()) {
      var run = cluster.start(type, "a", "");
      try {
        for (int bid = 0; bid <= lastBid; bid++) {
          run.signal("bid", bid);
          cluster.advance(ofSeconds(1));
        }
      } catch (RefusedException refused) {
        assertThat(refused.code()).isEqualTo(RefusedException.Code.RUN_ENDED);
      }
      int winner = Integer.parseInt(run.result());
      return new Auction(winner, cluster.client().warnings("a", run.describe().summary().run()));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {60, 300})
  void aTimerThatMessagesKeepOvertakingIsReported(int lastBid) {
    Auction auction = auction(lastBid, false);

    assertThat(auction.winner()).isGreaterThan(30);
    assertThat(auction.warnings())
        .filteredOn(warning -> warning.message().contains("call a step"))
        .extracting(RunWarning::kind)
        .containsExactly(RunWarning.LATE_MESSAGE);
  }

  @Test
  void oneFurtherRoundIsNotReported() {
    assertThat(auction(12, false)).isEqualTo(new Auction(12, List.of()));
  }

  @Test
  void aStepAfterTheTimerClosesTheAuctionInTime() {
    Auction auction = auction(60, true);

    assertThat(auction.winner()).isBetween(9, 12);
    assertThat(auction.warnings()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aContinuationThatHoldsAMessageBackWhileItAwaitsAChildIsStuck(boolean fallsAsleep) {
    var child = type("child", (context, _) -> context.receive("approve", String.class));
    var parent =
        type(
            "parent",
            (context, input) -> {
              if (!input.isEmpty()) {
                return input;
              }
              context.onSignal("approve", String.class, by -> context.signal("c", "approve", by));
              context.onSignal("renew", String.class, _ -> context.continueAsNew("renewed"));
              ChildWorkflow<String> approval = context.startChild(child, "c", "");
              return context.shielded(approval::result);
            });
    try (VirtualCluster cluster = VirtualCluster.of(3).register(parent, child).open()) {
      Duration pause = fallsAsleep ? ofHours(1) : ofSeconds(2);
      RunFilter stuck = RunFilter.ALL.withStuckFor(ofSeconds(1));
      var run = cluster.start(parent, "p", "");
      cluster.advance(ofSeconds(1));
      run.signal("renew", "");
      cluster.advance(pause);
      assertThat(cluster.client().stream(stuck)).isEmpty();

      run.signal("approve", "ada");
      cluster.advance(pause);
      assertThat(cluster.client().stream(stuck).map(RunSummary::workflowId)).containsExactly("p");
      assertThat(run.describe().activities().getFirst().text())
          .contains("waits for child c", "message approve", "continueAsNew");

      cluster.client().signal("c", "approve", "direct", "\"ada\"");
      cluster.advance(ofMinutes(1));
      assertThat(run.result()).isEqualTo("renewed");
    }
  }
}
