package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.storage.table.TableStateStore;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.internal.base.OldRules;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A workflow thread may stall at any store read while its node keeps applying entries. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SlowReadsTest extends Scenarios {
  private final List<String> calls = new ArrayList<>();
  private int reads;
  private boolean stalled;

  private String effect(WorkflowContext context, String name) {
    return context.sideEffect(name, String.class, _ -> calls.add(name) ? name : "").call();
  }

  private String atMostOnceEffect(WorkflowContext context) {
    try {
      return context
          .sideEffect(
              "once",
              String.class,
              _ -> {
                calls.add("once");
                while (!Thread.currentThread().isInterrupted()) {
                  cluster.get().runtime.block();
                }
                return "once";
              })
          .withDelivery(Delivery.AT_MOST_ONCE)
          .call();
    } catch (OutcomeUnknownException unknown) {
      return "unknown";
    }
  }

  /** Restarts node 3 with a store that stalls the calling thread after the given read. */
  private void stallAtRead(TestCluster testCluster, int read) {
    Thread applyThread = Thread.currentThread();
    testCluster.crash(3);
    testCluster.node(3).store =
        new TableStateStore(testCluster.node(3).disk.attach(), "slow store") {
          @Override
          public byte @Nullable [] get(byte[] key) {
            byte[] value = super.get(key);
            if (!Thread.currentThread().equals(applyThread) && ++reads == read) {
              stalled = true;
              while (stalled) {
                testCluster.runtime.park();
              }
            }
            return value;
          }
        };
    testCluster.restart(3);
    testCluster.settle();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void newBranchesOfAStoredThreadsRunSeeEntriesAppliedDuringTheirFork(int read) {
    TestCluster testCluster =
        three(
            type((context, _) ->
                    String.join(
                        " ",
                        context.all(
                            List.of(
                                () -> atMostOnceEffect(context),
                                () -> effect(context, "a") + effect(context, "b")))))
                .withOldRules(OldRules.THREADS));
    stallAtRead(testCluster, read);
    testCluster.submit("w", "w", "\"in\"");
    testCluster.advance(100);
    assertThat(stalled).isTrue();
    assertThat(testCluster.digests()).containsOnly(testCluster.digests().getFirst());

    stalled = false;
    testCluster.runtime.wakeAll();
    testCluster.settle();
    testCluster.crash(1);
    testCluster.elect(3);
    testCluster.advance(1_000);
    assertThat(String.valueOf(testCluster.describe(3, "w").result())).contains("unknown ab");
    assertThat(calls).containsExactlyInAnyOrder("once", "a", "b");
  }
}
