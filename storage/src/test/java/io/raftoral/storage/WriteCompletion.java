package io.raftoral.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.driver.LogStore;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Awaits a write's completion, and asserts that it completes only once. */
public final class WriteCompletion implements LogStore.Completion {
  private static final long MAX_WAIT_SECONDS = 20;
  private final CompletableFuture<Boolean> outcome = new CompletableFuture<>();

  @Override
  public void written() {
    assertThat(outcome.complete(true)).as("the write completes only once").isTrue();
  }

  @Override
  public void failed(Throwable cause) {
    assertThat(outcome.completeExceptionally(cause)).as("the write completes only once").isTrue();
  }

  /** Whether the write has completed. */
  public boolean isDone() {
    return outcome.isDone();
  }

  /** Waits for success. */
  public void await() {
    try {
      outcome.get(MAX_WAIT_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      throw new AssertionError("write failed", e.getCause());
    } catch (InterruptedException | TimeoutException e) {
      throw new AssertionError("no answer", e);
    }
  }

  /** Waits for failure. */
  public Throwable awaitFailure() {
    try {
      outcome.get(MAX_WAIT_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      return Objects.requireNonNull(e.getCause());
    } catch (InterruptedException | TimeoutException e) {
      throw new AssertionError("no answer", e);
    }
    throw new AssertionError("write succeeded");
  }
}
