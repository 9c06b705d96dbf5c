package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Answer.Refusal;
import io.raftoral.workflow.internal.wire.Request;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class QueryExecutorTest {
  private static final Answer OK = new Answer.Accepted();
  private static final long SHORT_MS = 1;
  private static final long LONG_MS = 600_000;

  private final RequestThreads threads = new RequestThreads("n1", 100);
  private final QueryExecutor executor = threads.queries();
  private final CompletableFuture<Answer> released = new CompletableFuture<>();
  private final AtomicInteger entered = new AtomicInteger();

  @AfterEach
  void close() {
    released.complete(OK);
    threads.close();
  }

  private Answer ignoreInterrupts() {
    entered.incrementAndGet();
    return released.join();
  }

  private CompletableFuture<Answer> query(
      String type, String id, long timeoutMs, Supplier<Answer> code) {
    CompletableFuture<Answer> answer = new CompletableFuture<>();
    executor
        .new QueryCall(
            new Request.Query(id, "status", new byte[0]), Deadline.afterMs(timeoutMs), answer)
        .submit(type, code);
    return answer;
  }

  private static void assertRefused(
      CompletableFuture<Answer> answer, Refusal refusal, String message) {
    RequestServerFixture.assertRefused(answer.join(), refusal);
    assertThat(((Answer.Refused) answer.join()).message()).contains(message);
  }

  @Test
  void repeatedCallsOfALoopingQueryHoldOneThreadAndAreNotRetryable() {
    CompletableFuture<Answer> first = query("order", "a", SHORT_MS, this::ignoreInterrupts);
    CompletableFuture<Answer> concurrent = query("order", "a", LONG_MS, this::ignoreInterrupts);
    assertRefused(first, Refusal.BAD_REQUEST, "timed out");
    assertRefused(concurrent, Refusal.BAD_REQUEST, "still running");
    assertRefused(
        query("order", "a", LONG_MS, this::ignoreInterrupts), Refusal.BAD_REQUEST, "still running");
    assertThat(entered).hasValue(1);
    assertThat(executor.problem()).contains("1 of 16", "\"status\"", "\"a\"");
    assertThat(query("order", "b", LONG_MS, () -> OK).join()).isEqualTo(OK);

    released.complete(OK);
    await().until(() -> executor.problem() == null);
    assertThat(query("order", "a", LONG_MS, () -> OK).join()).isEqualTo(OK);
  }

  @Test
  void aQueryThatLoopsForEveryRunLeavesThreadsForOtherTypes() {
    List<CompletableFuture<Answer>> calls =
        IntStream.range(0, 30)
            .mapToObj(i -> query("order", "o" + i, SHORT_MS, this::ignoreInterrupts))
            .toList();
    assertThat(query("invoice", "i", LONG_MS, () -> OK).join()).isEqualTo(OK);
    calls.forEach(call -> RequestServerFixture.assertRefused(call.join(), Refusal.BAD_REQUEST));
    assertThat(entered).hasValue(QueryExecutor.THREADS_PER_QUERY);
  }

  @Test
  void withEveryThreadStuckClientsAreSentToAnotherNode() {
    for (int i = 0; i < QueryExecutor.MAX_THREADS; i++) {
      var _ = query("t" + i, "w" + i, SHORT_MS, this::ignoreInterrupts);
    }
    assertRefused(query("other", "x", LONG_MS, () -> OK), Refusal.UNAVAILABLE, "all query threads");
  }

  @Test
  void aBlockedQueryIsInterruptedAndItsThreadIsReused() {
    Supplier<Answer> blocks =
        () -> {
          RequestServerFixture.awaitQuietly(new CountDownLatch(1));
          return OK;
        };
    assertRefused(query("order", "a", SHORT_MS, blocks), Refusal.BAD_REQUEST, "timed out");
    await()
        .until(() ->
            query(
                    "order",
                    "a",
                    LONG_MS,
                    () -> Thread.interrupted() ? RequestThreads.OVERLOADED : OK)
                .join()
                .equals(OK));
    assertThat(executor.problem()).isNull();
  }

  @Test
  void theQueueIsBoundedAndDrains() {
    List<CompletableFuture<Answer>> calls =
        IntStream.rangeClosed(0, QueryExecutor.MAX_WAITING)
            .mapToObj(_ -> query("order", "a", LONG_MS, this::ignoreInterrupts))
            .toList();
    assertRefused(query("order", "a", LONG_MS, () -> OK), Refusal.OVERLOADED, "waiting");
    released.complete(OK);
    assertThat(calls).allSatisfy(call -> assertThat(call.join()).isEqualTo(OK));
  }
}
