package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Answer.Refusal;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A burst of starts enters the log only as fast as it is applied. */
@Timeout(60)
class StartWindowTest extends RequestServerFixture {
  private final RequestThreads roomyThreads = new RequestThreads("n1", 10_000);
  private final CompletableFuture<Answer> applied = new CompletableFuture<>();

  @AfterEach
  void closeRoomyThreads() {
    roomyThreads.close();
  }

  private CompletableFuture<Answer> send(Request.Command command, Duration timeout) {
    return send(command, Deadline.after(timeout));
  }

  private CompletableFuture<Answer> send(Request.Command command, Deadline deadline) {
    var pending =
        new RequestServer.PendingRequest(command, false, deadline, new CompletableFuture<>());
    new CommandRouter(command, pending, replica, members(), roomyThreads).run();
    return pending.answer();
  }

  private List<CompletableFuture<Answer>> burst() {
    replica.role = LEADS;
    replica.onStart = () -> applied;
    var starts = Stream.generate(() -> send(START, LONG)).limit(3 * StartWindow.SIZE).toList();
    await().until(() -> replica.starts.get() >= StartWindow.SIZE);
    return starts;
  }

  @Test
  void furtherStartsWaitOrAreRefusedWhileOtherCommandsPass() {
    List<CompletableFuture<Answer>> starts = burst();

    assertRefused(send(START, SHORT).join(), Refusal.OVERLOADED);
    assertThat(send(new Request.Signal("id", "r", "go", new byte[] {'1'}, false), LONG).join())
        .isInstanceOf(Answer.Accepted.class);
    assertThat(replica.starts).hasValue(StartWindow.SIZE);

    applied.complete(new Answer.Accepted());
    assertThat(starts).allMatch(start -> start.join() instanceof Answer.Accepted);
    assertThat(replica.starts).hasValue(starts.size());
  }

  @Test
  void aNewStartOvertakesOneThatHasUsedHalfOfItsTime() {
    Queue<CompletableFuture<Answer>> inFlight = new ConcurrentLinkedQueue<>();
    replica.role = LEADS;
    replica.onStart =
        () -> {
          CompletableFuture<Answer> outcome = new CompletableFuture<>();
          inFlight.add(outcome);
          return outcome;
        };
    var _ = Stream.generate(() -> send(START, LONG)).limit(StartWindow.SIZE).toList();
    await().until(() -> inFlight.size() == StartWindow.SIZE);
    AtomicLong clock = new AtomicLong();
    var old = send(START, new Deadline(LONG.toNanos(), clock::get));
    clock.set(LONG.toNanos() * 6 / 10);
    var recent = send(START, LONG);

    inFlight.remove().complete(new Answer.Accepted());
    await().until(() -> inFlight.size() == StartWindow.SIZE);
    List.copyOf(inFlight).getLast().complete(new Answer.Accepted());

    assertThat(recent.join()).isInstanceOf(Answer.Accepted.class);
    assertThat(old).isNotDone();
  }

  @Test
  void retriedStartsWaitForTheWindowAgain() {
    List<CompletableFuture<Answer>> starts = burst();
    CompletableFuture<Answer> appliedLater = new CompletableFuture<>();
    replica.onStart = () -> appliedLater;

    applied.completeExceptionally(new RefusedException(RefusedException.Code.NO_LEADER, "deposed"));
    await().until(() -> replica.starts.get() >= 2 * StartWindow.SIZE);

    assertRefused(send(START, SHORT).join(), Refusal.OVERLOADED);
    assertThat(replica.starts).hasValue(2 * StartWindow.SIZE);
    appliedLater.complete(new Answer.Accepted());
    assertThat(starts).allMatch(start -> start.join() instanceof Answer.Accepted);
  }

  @Test
  void startsThatAreRetriedDoNotHoldUpOthers() {
    var _ = burst();
    replica.role = NO_LEADER;
    applied.completeExceptionally(new RefusedException(RefusedException.Code.NO_LEADER, "deposed"));

    await()
        .until(() ->
            send(START, SHORT).join() instanceof Answer.Refused refused
                && refused.refusal() == Refusal.NO_LEADER);
  }
}
