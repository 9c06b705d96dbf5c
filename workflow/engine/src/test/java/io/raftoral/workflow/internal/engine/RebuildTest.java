package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.state.codec.CommandCodec;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.codec.OutcomeCodec;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Author;
import io.raftoral.workflow.internal.wire.Result;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests how a workflow thread recovers when its proposals are refused by Raft, rejected by the
 * applier or lost. Rebuilding a thread discards it and replays the journal. Within one term, that
 * must wait until each of its proposals is refused or applied (the "Rebuild barrier" rule of {@code
 * docs/spec/README.md}).
 */
class RebuildTest {
  /** The workflow type "program", which runs one operation for each letter of its input. */
  private final ProgramWorkflow program = new ProgramWorkflow();

  private final AtomicReference<TestCluster> currentCluster = new AtomicReference<>();

  private TestCluster started(String operations) {
    TestCluster cluster = program.on(3);
    cluster.elect(1);
    cluster.settle();
    cluster.submit("program", "w", "\"" + operations + "\"");
    return cluster;
  }

  private static void assertInvariants(TestCluster cluster) {
    for (int node = 1; node <= 3; node++) {
      ProgramWorkflow.check(cluster, node, "w");
    }
  }

  @Test
  void aThreadIsNotRebuiltInATermWhileItsProposalIsInFlight() {
    TestCluster cluster = program.on(3);
    cluster.elect(1);
    cluster.settle();
    // More than one batch, so that several proposals are in flight: the first is held back, the
    // others are refused.
    cluster.submit("program", "w", "\"" + "c".repeat(400) + "\"");
    cluster.runtime.runUntilIdle();
    cluster.commit();
    cluster.deliver(1);
    cluster.node(1).group.mode(TestGroup.Mode.HOLD);
    cluster.runtime.runUntilIdle();
    assertThat(cluster.node(1).group.held()).hasSizeGreaterThan(1);
    long computed = cluster.world.fresh();
    cluster
        .node(1)
        .group
        .held()
        .subList(1, cluster.node(1).group.held().size())
        .forEach(late -> late.listener().refused(ProposalResult.Reason.OVERLOADED, 1));
    cluster.node(1).group.mode(TestGroup.Mode.APPEND);

    cluster.advance(10_000);
    assertThat(cluster.world.fresh())
        .as("no rebuilt thread has computed a value")
        .isEqualTo(computed + 1);
    assertThat(cluster.describe(1, "w").journal()).isEmpty();

    cluster.release(cluster.node(1).group.held().getFirst());
    cluster.advance(10_000);
    assertThat(cluster.describe(1, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(cluster.describe(1, "w").summary().checkpoints()).isEqualTo(401);
    assertThat(cluster.digests()).containsOnly(cluster.digests().getFirst());
  }

  @Test
  @Tag("long")
  void aRefusedThreadIsRebuiltInTheSameTerm() {
    TestCluster cluster = started("calca");
    cluster.commit();
    cluster.deliver(1);
    cluster.node(1).group.refuse(ProposalResult.Reason.NOT_LEADER);
    cluster.advance(5_000);
    assertThat(cluster.describe(1, "w").journal()).isEmpty();

    cluster.node(1).group.mode(TestGroup.Mode.APPEND);
    cluster.advance(2_000);
    assertInvariants(cluster);
    assertThat(cluster.node(1).activations).containsExactly(1L);
  }

  @Test
  void aThreadWhoseProposalWasOvertakenAndRejectedIsRebuiltInTheSameTerm() {
    TestCluster cluster = program.on(3);
    cluster.elect(1);
    cluster.settle();
    cluster.submit("program", "w", "\"" + "c".repeat(300) + "\"");
    cluster.runtime.runUntilIdle();
    cluster.commit();
    cluster.deliver(1);
    cluster.node(1).group.mode(TestGroup.Mode.HOLD);
    cluster.runtime.runUntilIdle();
    List<TestGroup.Held> held = List.copyOf(cluster.node(1).group.held());
    cluster.node(1).group.mode(TestGroup.Mode.APPEND);

    // The second batch arrives first and is rejected; the first one is refused after it.
    cluster.release(held.get(1));
    cluster.settle();
    assertThat(cluster.describe(1, "w").journal()).isEmpty();
    held.getFirst().listener().refused(ProposalResult.Reason.OVERLOADED, 1);
    cluster.advance(2_000);

    assertThat(cluster.describe(1, "w").summary().checkpoints()).isEqualTo(301);
    assertThat(cluster.describe(1, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(cluster.node(1).activations).containsExactly(1L);
  }

  @Test
  void rebuildBackoffStaysShortWhileTheRunMakesProgress() {
    TestCluster cluster = program.on(3);
    cluster.elect(1);
    cluster.settle();
    cluster.submit("program", "w", "\"" + "c".repeat(3_000) + "\"");
    cluster.runtime.runUntilIdle();
    cluster.commit();
    cluster.deliver(1);
    TestGroup group = cluster.node(1).group;
    group.mode(TestGroup.Mode.HOLD);
    cluster.runtime.runUntilIdle();
    int pausesMs = 0;
    for (int thread = 1; thread <= 8; thread++) {
      while (group.held().size() < 2) {
        cluster.advance(10);
        pausesMs += 10;
        assertThat(pausesMs).as("before thread %s", thread).isLessThan(500);
      }
      List<TestGroup.Held> held = List.copyOf(group.held());
      group.held().clear();
      held.stream()
          .skip(1)
          .forEach(next -> next.listener().refused(ProposalResult.Reason.OVERLOADED, 1));
      cluster.release(held.getFirst());
      cluster.settle();
    }
    assertThat(cluster.describe(1, "w").summary().checkpoints()).isEqualTo(8);
  }

  @Test
  void aThreadThatTheJournalContradictsIsStoppedAtOnceAndRebuilt() {
    TestCluster cluster = started("la");
    cluster.world.block();
    cluster.settle();
    assertThat(cluster.engine(1).status().effectsInFlight()).isEqualTo(1);

    // Commit an outcome of another author. The protocol forbids it, but the thread must detect it.
    long run = cluster.describe(1, "w").summary().run();
    Outcome outcome = new Outcome.EffectDone("alo", 1, new Result.Value(new byte[] {'7'}));
    List<ByteString> outcomes = List.of(ByteString.copyFrom(OutcomeCodec.encode(outcome)));
    cluster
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
    cluster.settle();
    assertThat(cluster.engine(1).status().effectsInFlight()).isZero();

    cluster.world.unblock();
    cluster.advance(2_000);
    assertInvariants(cluster);
    assertThat(ProgramWorkflow.result(cluster, 1, "w")).isEqualTo("\"7 \"");
  }

  @Test
  void overloadDelaysARunningWorkflowAndNeverFailsIt() {
    TestCluster cluster = started("calma");
    cluster.commit();
    cluster.deliver(1);
    cluster.node(1).group.refuse(ProposalResult.Reason.OVERLOADED);
    cluster.advance(30_000);
    int proposals = cluster.node(1).group.proposals();
    assertThat(proposals).as("tries again at a bounded rate").isBetween(3, 100);
    assertThat(cluster.describe(1, "w").summary().status()).isEqualTo(RunStatus.RUNNING);

    cluster.node(1).group.mode(TestGroup.Mode.APPEND);
    cluster.advance(5_000);
    assertInvariants(cluster);
    assertThat(ProgramWorkflow.result(cluster, 1, "w")).doesNotContain(ProgramWorkflow.UNKNOWN);
  }

  @Test
  void overloadRejectsNewStartsFirstAndLetsOpenRunsContinue() {
    TestCluster cluster = started("calma");
    cluster.commit();
    cluster.deliver(1);
    cluster.node(1).group.refuse(ProposalResult.Reason.OVERLOADED);
    cluster.settle();
    assertThat(cluster.engine(1).status().overloaded()).isTrue();

    cluster.node(1).group.mode(TestGroup.Mode.APPEND);
    assertThat(cluster.start("program", "new", "\"a\"").exceptionNow())
        .isInstanceOf(RefusedException.class)
        .hasMessageContaining("running workflows take priority");
    assertThat(cluster.engine(1).status().refusedStarts()).isEqualTo(1);

    cluster.advance(300);
    assertThat(cluster.engine(1).status().overloaded())
        .as("overloaded after the refused proposals were applied")
        .isFalse();
    cluster.advance(5_000);
    assertInvariants(cluster);
    cluster.submit("program", "new", "\"a\"");
  }

  @Test
  void proposalsRejectedForOverloadAreRetriedInOrder() {
    AtomicInteger threads = new AtomicInteger();
    TestCluster cluster =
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
                  currentCluster.get().runtime.block();
                  n.set(2);
                  context.commit();
                  return n.get();
                }));
    currentCluster.set(cluster);
    cluster.elect(1);
    cluster.settle();
    cluster.submit("w", "w", "\"\"");
    cluster.commit();
    cluster.deliver(1);
    cluster.node(1).group.refuse(ProposalResult.Reason.OVERLOADED);
    cluster.runtime.runUntilIdle();
    cluster.runLater();
    cluster.runtime.wakeAll();
    cluster.advance(3_000);
    assertThat(cluster.describe(1, "w").journal()).isEmpty();

    cluster.node(1).group.mode(TestGroup.Mode.APPEND);
    cluster.advance(3_000);
    assertThat(cluster.describe(1, "w").result()).isEqualTo("2");
    assertThat(threads).hasValue(1);
  }

  @Test
  void theNextLeaderRecoversFromALostProposal() {
    TestCluster cluster = started("cacal");
    cluster.commit();
    cluster.deliver(1);
    cluster.node(1).group.mode(TestGroup.Mode.LOSE);
    cluster.advance(30_000);
    assertThat(cluster.describe(1, "w").journal()).isEmpty();

    cluster.elect(3);
    cluster.settle();
    assertInvariants(cluster);
  }
}
