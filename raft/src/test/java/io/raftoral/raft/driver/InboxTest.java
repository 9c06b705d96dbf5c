package io.raftoral.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.driver.Inbox.Input;
import io.raftoral.raft.driver.Inbox.Quota;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class InboxTest {

  private static final class NumberedInput extends Input {
    private final long number;

    NumberedInput(long number) {
      this.number = number;
    }

    @Override
    @Nullable GroupLoop take() {
      return null;
    }
  }

  @Test
  void returnsInputsInFifoOrder() {
    Inbox inbox = new Inbox(() -> {});
    List<Input> inputs = List.of(new NumberedInput(1), new NumberedInput(2), new NumberedInput(3));
    inputs.forEach(inbox::post);
    assertThat(List.of(next(inbox), next(inbox), next(inbox))).isEqualTo(inputs);
    assertThat(inbox.poll()).isNull();
    assertThat(inbox.hasMore()).isFalse();
  }

  @Test
  void wakesTheHostOncePerLoopIteration() {
    int[] wakes = {0};
    Inbox inbox = new Inbox(() -> wakes[0]++);
    for (int i = 0; i < 100; i++) {
      inbox.post(new NumberedInput(0));
    }
    assertThat(wakes[0]).isEqualTo(1);
    while (inbox.poll() != null) {
      inbox.post(new NumberedInput(1));
      inbox.poll();
    }
    assertThat(wakes[0]).as("wakes while the loop is busy").isEqualTo(1);
    inbox.endIteration();
    inbox.post(new NumberedInput(0));
    assertThat(wakes[0]).isEqualTo(2);
  }

  @Test
  void wakesAgainIfAnIterationEndsWithInputsLeft() {
    int[] wakes = {0};
    Inbox inbox = new Inbox(() -> wakes[0]++);
    inbox.post(new NumberedInput(0));
    inbox.endIteration();
    assertThat(wakes[0]).isEqualTo(2);
  }

  @Test
  void closedInboxRejectsNewInputsButKeepsQueuedOnes() {
    Inbox inbox = new Inbox(() -> {});
    Input before = new NumberedInput(0);
    assertThat(inbox.post(before)).isTrue();
    inbox.shut();
    assertThat(inbox.post(new NumberedInput(0))).isFalse();
    assertThat(next(inbox)).isSameAs(before);
    assertThat(inbox.poll()).isNull();
    assertThat(inbox.hasMore()).isFalse();
  }

  @Test
  @Timeout(120)
  void losesNothingThatManyThreadsPost() throws InterruptedException {
    int threads = 4;
    int inputsPerThread = 20_000;
    Semaphore awake = new Semaphore(0);
    Inbox inbox = new Inbox(awake::release);
    List<Thread> posters = new ArrayList<>();
    for (int t = 0; t < threads; t++) {
      long thread = t;
      posters.add(
          Thread.ofPlatform()
              .start(() -> {
                for (int i = 0; i < inputsPerThread; i++) {
                  inbox.post(new NumberedInput(thread * inputsPerThread + i));
                }
              }));
    }
    Map<Long, Long> lastOfThread = new HashMap<>();
    int taken = 0;
    while (taken < threads * inputsPerThread) {
      awake.acquire();
      for (Input input = inbox.poll(); input != null; input = inbox.poll()) {
        long value = ((NumberedInput) input).number;
        Long before = lastOfThread.put(value / inputsPerThread, value);
        assertThat(before == null ? value % inputsPerThread : value - before)
            .isEqualTo(before == null ? 0 : 1);
        taken++;
      }
      inbox.endIteration();
    }
    for (Thread poster : posters) {
      poster.join();
    }
    assertThat(inbox.poll()).isNull();
  }

  @Test
  void aQuotaRefusesWhatExceedsTheCount() {
    Quota quota = new Quota(2, 1000);
    assertThat(quota.tryAcquire(1)).isTrue();
    assertThat(quota.tryAcquire(1)).isTrue();
    assertThat(quota.tryAcquire(1)).isFalse();
    quota.release(1, 1);
    assertThat(quota.tryAcquire(1)).isTrue();
    assertThat(quota.tryAcquire(1)).isFalse();
  }

  @Test
  void aQuotaRefusesWhatExceedsTheBytes() {
    Quota quota = new Quota(100, 1000);
    assertThat(quota.tryAcquire(900)).isTrue();
    assertThat(quota.tryAcquire(101)).isFalse();
    assertThat(quota.tryAcquire(100)).isTrue();
    quota.release(2, 1000);
    assertThat(quota.tryAcquire(1000)).isTrue();
  }

  @Test
  void quotaAdmitsAnOversizedItemOnlyWhenEmpty() {
    Quota quota = new Quota(100, 1000);
    assertThat(quota.tryAcquire(5000)).isTrue();
    assertThat(quota.tryAcquire(1)).isFalse();
    quota.release(1, 5000);
    assertThat(quota.tryAcquire(1)).isTrue();
    assertThat(quota.tryAcquire(5000)).isFalse();
  }

  private static Input next(Inbox inbox) {
    return Objects.requireNonNull(inbox.poll());
  }
}
