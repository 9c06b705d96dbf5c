package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.engine.state.codec.CommandCodec;
import io.raftoral.workflow.engine.state.codec.KeyLayout;
import io.raftoral.workflow.engine.state.codec.OutcomeCodec;
import io.raftoral.workflow.engine.state.model.BranchPath;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.engine.state.model.Epoch;
import io.raftoral.workflow.engine.state.model.Outcome;
import io.raftoral.workflow.engine.state.model.Outcome.Author;
import io.raftoral.workflow.wire.Result;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/**
 * The "Rebuild barrier" rule and overload: how threads recover from refused, rejected or lost
 * proposals.
 */
class RebuildTest {
  private final ProgramWorkflow program = new ProgramWorkflow();
  private final AtomicReference<TestCluster> cluster = new AtomicReference<>();

  private TestCluster started(String operations) {
    TestCluster three = program.on(3);
    three.elect(1);
    three.settle();
    three.submit("program", "w", "\"" + operations + "\"");
    return three;
  }

  private static void assertInvariants(TestCluster three) {
    for (int node = 1; node <= 3; node++) {
      ProgramWorkflow.check(three, node, "w");
    }
  }

  @Test
  void aThreadIsNotRebuiltInATermWhileItsProposalIsInFlight() {
    TestCluster three = program.on(3);
    three.elect(1);
    three.settle();
    // More than one batch, so that several proposals are in flight: the first is held back, the
    // others are refused.
    three.submit("program", "w", "\"" + "c".repeat(400) + "\"");
    three.runtime.runUntilIdle();
    three.commit();
    three.deliver(1);
    three.node(1).group.mode(TestGroup.Mode.HOLD);
    three.runtime.runUntilIdle();
    assertThat(three.node(1).group.held()).hasSizeGreaterThan(1);
    long computed = three.world.fresh();
    three
        .node(1)
        .group
        .held()
        .subList(1, three.node(1).group.held().size())
        .forEach(late -> late.listener().refused(ProposalResult.Reason.OVERLOADED, 1));
    three.node(1).group.mode(TestGroup.Mode.APPEND);

    three.advance(10_000);
    assertThat(three.world.fresh()).as("nobody computes").isEqualTo(computed + 1);
    assertThat(three.describe(1, "w").journal()).isEmpty();

    three.release(three.node(1).group.held().getFirst());
    three.advance(10_000);
    assertThat(three.describe(1, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(three.describe(1, "w").summary().checkpoints()).isEqualTo(401);
    assertThat(three.digests()).containsOnly(three.digests().getFirst());
  }

  @Test
  void aRefusedThreadIsRebuiltInTheSameTerm() {
    TestCluster three = started("calca");
    three.commit();
    three.deliver(1);
    three.node(1).group.refuse(ProposalResult.Reason.NOT_LEADER);
    three.advance(5_000);
    assertThat(three.describe(1, "w").journal()).isEmpty();

    three.node(1).group.mode(TestGroup.Mode.APPEND);
    three.advance(2_000);
    assertInvariants(three);
    assertThat(three.node(1).activations).containsExactly(1L);
  }

  @Test
  void aThreadWhoseProposalWasOvertakenAndRejectedIsRebuiltInTheSameTerm() {
    TestCluster three = program.on(3);
    three.elect(1);
    three.settle();
    three.submit("program", "w", "\"" + "c".repeat(300) + "\"");
    three.runtime.runUntilIdle();
    three.commit();
    three.deliver(1);
    three.node(1).group.mode(TestGroup.Mode.HOLD);
    three.runtime.runUntilIdle();
    List<TestGroup.Held> held = List.copyOf(three.node(1).group.held());
    three.node(1).group.mode(TestGroup.Mode.APPEND);

    // The second batch arrives first and is rejected; the first one is refused after it.
    three.release(held.get(1));
    three.settle();
    assertThat(three.describe(1, "w").journal()).isEmpty();
    held.getFirst().listener().refused(ProposalResult.Reason.OVERLOADED, 1);
    three.advance(2_000);

    assertThat(three.describe(1, "w").summary().checkpoints()).isEqualTo(301);
    assertThat(three.describe(1, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(three.node(1).activations).containsExactly(1L);
  }

  @Test
  void rebuildBackoffStaysShortWhileTheRunMakesProgress() {
    TestCluster three = program.on(3);
    three.elect(1);
    three.settle();
    three.submit("program", "w", "\"" + "c".repeat(3_000) + "\"");
    three.runtime.runUntilIdle();
    three.commit();
    three.deliver(1);
    TestGroup group = three.node(1).group;
    group.mode(TestGroup.Mode.HOLD);
    three.runtime.runUntilIdle();
    int pausesMs = 0;
    for (int thread = 1; thread <= 8; thread++) {
      while (group.held().size() < 2) {
        three.advance(10);
        pausesMs += 10;
        assertThat(pausesMs).as("before thread %s", thread).isLessThan(500);
      }
      List<TestGroup.Held> held = List.copyOf(group.held());
      group.held().clear();
      held.stream()
          .skip(1)
          .forEach(next -> next.listener().refused(ProposalResult.Reason.OVERLOADED, 1));
      three.release(held.getFirst());
      three.settle();
    }
    assertThat(three.describe(1, "w").summary().checkpoints()).isEqualTo(8);
  }

  @Test
  void aThreadThatTheJournalContradictsIsStoppedAtOnceAndRebuilt() {
    TestCluster three = started("la");
    three.world.block();
    three.settle();
    assertThat(three.engine(1).status().effectsInFlight()).isEqualTo(1);

    // The protocol rules this out, but the thread must detect it anyway.
    long run = three.describe(1, "w").summary().run();
    Outcome outcome = new Outcome.EffectDone("alo", 1, new Result.Value(new byte[] {'7'}));
    List<ByteString> outcomes = List.of(ByteString.copyFrom(OutcomeCodec.encode(outcome)));
    three
        .node(1)
        .group
        .propose(
            CommandCodec.encode(
                new Command.Checkpoint(
                    0,
                    run,
                    KeyLayout.slot("w"),
                    BranchPath.MAIN,
                    new Author(Epoch.of(1), 99),
                    0,
                    1,
                    outcomes)),
            ProposalListener.IGNORE);
    three.settle();
    assertThat(three.engine(1).status().effectsInFlight()).isZero();

    three.world.unblock();
    three.advance(2_000);
    assertInvariants(three);
    assertThat(ProgramWorkflow.result(three, 1, "w")).isEqualTo("\"7 \"");
  }

  @Test
  void overloadDelaysARunningWorkflowAndNeverFailsIt() {
    TestCluster three = started("calma");
    three.commit();
    three.deliver(1);
    three.node(1).group.refuse(ProposalResult.Reason.OVERLOADED);
    three.advance(30_000);
    int proposals = three.node(1).group.proposals();
    assertThat(proposals).as("tries again at a bounded rate").isBetween(3, 100);
    assertThat(three.describe(1, "w").summary().status()).isEqualTo(RunStatus.RUNNING);

    three.node(1).group.mode(TestGroup.Mode.APPEND);
    three.advance(5_000);
    assertInvariants(three);
    assertThat(ProgramWorkflow.result(three, 1, "w")).doesNotContain(ProgramWorkflow.UNKNOWN);
  }

  @Test
  void overloadRejectsNewStartsFirstAndLetsOpenRunsContinue() {
    TestCluster three = started("calma");
    three.commit();
    three.deliver(1);
    three.node(1).group.refuse(ProposalResult.Reason.OVERLOADED);
    three.settle();
    assertThat(three.engine(1).status().overloaded()).isTrue();

    three.node(1).group.mode(TestGroup.Mode.APPEND);
    assertThat(three.start("program", "new", "\"a\"").exceptionNow())
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining("running workflows take priority");
    assertThat(three.engine(1).status().refusedStarts()).isEqualTo(1);

    three.advance(300);
    assertThat(three.engine(1).status().overloaded())
        .as("once what was refused is through")
        .isFalse();
    three.advance(5_000);
    assertInvariants(three);
    three.submit("program", "new", "\"a\"");
  }

  @Test
  void proposalsRejectedForOverloadAreRetriedInOrder() {
    AtomicInteger threads = new AtomicInteger();
    TestCluster one =
        TestCluster.of(
            1,
            WorkflowType.of(
                "w",
                1,
                String.class,
                Integer.class,
                (context, input) -> {
                  threads.incrementAndGet();
                  ReplicatedVar<Integer> n = context.replicated("n", Integer.class, 0);
                  n.set(1);
                  cluster.get().runtime.block();
                  n.set(2);
                  context.commit();
                  return n.get();
                }));
    cluster.set(one);
    one.elect(1);
    one.settle();
    one.submit("w", "w", "\"\"");
    one.commit();
    one.deliver(1);
    one.node(1).group.refuse(ProposalResult.Reason.OVERLOADED);
    one.runtime.runUntilIdle();
    one.runLater();
    one.runtime.wakeAll();
    one.advance(3_000);
    assertThat(one.describe(1, "w").journal()).isEmpty();

    one.node(1).group.mode(TestGroup.Mode.APPEND);
    one.advance(3_000);
    assertThat(one.describe(1, "w").result()).isEqualTo("2");
    assertThat(threads).hasValue(1);
  }

  @Test
  void theNextLeaderRecoversFromALostProposal() {
    TestCluster three = started("cacal");
    three.commit();
    three.deliver(1);
    three.node(1).group.mode(TestGroup.Mode.LOSE);
    three.advance(30_000);
    assertThat(three.describe(1, "w").journal()).isEmpty();

    three.elect(3);
    three.settle();
    assertInvariants(three);
  }
}
