package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.ProposalResult.Reason;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.workflow.internal.engine.owners.CommandRelay;
import io.raftoral.workflow.internal.engine.owners.LeaseTimes;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * Tests {@link CommandRelay}, through which a follower that owns workflows proposes commands, with
 * an unresponsive leader. The relay abandons a late command and sends a placeholder instead.
 */
class CommandRelayTest {
  private final SteppedRuntime runtime = new SteppedRuntime();

  /** A follower that records its relayed commands and their rejections. */
  private final class Owner {
    final List<byte[]> relayed = new ArrayList<>();
    final List<Reason> refusals = new ArrayList<>();
    final CommandRelay relay;

    Owner(long node) {
      relay =
          new CommandRelay(
              runtime,
              new LeaseTimes(1_000),
              new TestGroup(TestCluster.of(1), 1),
              (leader, request) -> {
                relayed.addAll(((Request.Bundle) request).commands());
                return CompletableFuture.failedFuture(new IllegalStateException("no answer"));
              },
              new Holder(node, 1),
              1,
              () -> true);
      relay.onRoleChange(new RoleChange(1, 1, false));
    }

    void propose(byte[] command) {
      relay.propose(
          command,
          new ProposalListener() {
            @Override
            public void appended(long term, long index) {
              // Not called in these tests.
            }

            @Override
            public void refused(Reason reason, long leader) {
              refusals.add(reason);
            }
          });
    }

    void apply(long index, byte[] command) {
      relay.onApplied(List.of(new Committed.Commands(index, 1, List.of(command))));
      runtime.runUntilIdle();
    }
  }

  private void advance(long ms) {
    for (long remainingMs = ms; remainingMs > 0; remainingMs--) {
      runtime.pass(1);
      runtime.runUntilIdle();
    }
  }

  @Test
  void aCommandIsNotRejectedWhenAnotherOwnerAbandonsItsCommand() {
    Owner node2 = new Owner(2);
    Owner node3 = new Owner(3);
    byte[] command = {1, 2, 3};
    node2.propose(command);
    node3.propose(new byte[] {4});
    advance(1_000);
    assertThat(node2.relayed.getFirst()).isEqualTo(command);
    assertThat(node2.relayed.getLast()).isNotEqualTo(command);

    // The leader received node 2's command promptly, and node 3's bundle late.
    node2.apply(1, node3.relayed.getLast());
    assertThat(node2.refusals).isEmpty();
    node2.apply(2, command);
    node2.apply(3, node2.relayed.getLast());
    assertThat(node2.refusals).isEmpty();
    node3.apply(1, node3.relayed.getLast());
    assertThat(node3.refusals).containsExactly(Reason.NOT_LEADER);
  }

  @Test
  void aLateCommandIsReplacedByAPlaceholder() {
    Owner node2 = new Owner(2);
    byte[] command = {1, 2, 3};
    node2.propose(command);
    advance(1_000);
    assertThat(node2.relayed.getLast()).isNotEqualTo(command);
  }
}
