package io.raftoral.server;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;

/** Counts the outcomes of one kind of request, for metrics. Thread-safe. */
final class RequestCounters {
  final LongAdder succeeded = new LongAdder();
  final LongAdder succeededNanos = new LongAdder();
  final LongAdder notApplied = new LongAdder();
  final LongAdder unknown = new LongAdder();

  void succeed(CompletableFuture<byte[]> future, byte[] result, long latencyNanos) {
    succeeded.increment();
    succeededNanos.add(latencyNanos);
    future.complete(result);
  }

  void fail(CompletableFuture<byte[]> future, RaftServerException failure) {
    (failure instanceof UnknownOutcomeException ? unknown : notApplied).increment();
    future.completeExceptionally(failure);
  }

  /** Returns the future for a request that was not admitted. */
  CompletableFuture<byte[]> reject(NotAppliedException rejection) {
    notApplied.increment();
    return CompletableFuture.failedFuture(rejection);
  }
}
