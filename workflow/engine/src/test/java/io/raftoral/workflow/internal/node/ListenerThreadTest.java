package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.ThreadLimit;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.RunProblem;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.platform.commons.util.ExceptionUtils;

@Timeout(120)
class ListenerThreadTest {
  private static final RunProblem PROBLEM =
      new RunProblem(RunProblem.Kind.STUCK, "stuck", 0, "", "", "", List.of());

  private final List<Long> terms = new CopyOnWriteArrayList<>();

  @Test
  void anEventNeedsNoNewThread() {
    NodeListener listener =
        new NodeListener() {
          @Override
          public void activated(String node, long term) {
            terms.add(term);
          }
        };
    try (ThreadLimit limit = new ThreadLimit();
        ListenerThread thread = new ListenerThread("n1", listener)) {
      limit.reachIn(ListenerThread.class);
      CompletableFuture.runAsync(() -> thread.activated("n1", 1), Runnable::run).join();
      await().until(() -> terms.equals(List.of(1L)));
    }
  }

  @Test
  void aBlockedListenerDelaysNothingAndLaterReceivesAllEventsInOrder() {
    CountDownLatch releaseListener = new CountDownLatch(1);
    try (ListenerThread thread =
        new ListenerThread(
            "n1",
            new NodeListener() {
              @Override
              public void activated(String node, long term) {
                try {
                  releaseListener.await();
                } catch (InterruptedException e) {
                  Thread.currentThread().interrupt();
                }
                terms.add(term);
              }

              @Override
              public void deactivated(String node, long term) {
                terms.add(-term);
                throw new IllegalStateException("a mistake of the listener's");
              }
            })) {
      thread.activated("n1", 1);
      thread.deactivated("n1", 1);
      thread.activated("n1", 2);
      IntStream.range(0, 2 * ListenerThread.MAX_QUEUED_EVENTS)
          .forEach(_ -> thread.runBlocked("n1", "w", PROBLEM));
      assertThat(terms).isEmpty();
      releaseListener.countDown();
      await().until(() -> terms.size() == 3);
      assertThat(terms).containsExactly(1L, -1L, 2L);
    }
  }

  @Test
  void anUndeclaredCheckedExceptionDoesNotReachTheApplyThread() {
    NodeListener listener =
        new NodeListener() {
          @Override
          public void checkpointApplied(String node, String workflowId, long position, long term) {
            terms.add(term);
            throw ExceptionUtils.throwAsUncheckedException(new IOException("as in Kotlin"));
          }
        };
    try (ListenerThread thread = new ListenerThread("n1", listener)) {
      thread.checkpointApplied("n1", "w", 0, 7);
    }
    assertThat(terms).containsExactly(7L);
  }

  /** An application may do this when it is notified that its node has failed. */
  @Test
  void aListenerMayCloseTheNode() {
    CompletableFuture<ListenerThread> thread = new CompletableFuture<>();
    CountDownLatch closed = new CountDownLatch(1);
    thread.complete(
        new ListenerThread(
            "n1",
            new NodeListener() {
              @Override
              public void failed(String node, Throwable cause) {
                thread.join().close();
                closed.countDown();
              }
            }));
    thread.join().failed("n1", new IllegalStateException("of the test"));
    await().until(() -> closed.getCount() == 0);
  }
}
