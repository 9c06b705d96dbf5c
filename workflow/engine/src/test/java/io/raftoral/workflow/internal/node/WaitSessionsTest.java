package io.raftoral.workflow.internal.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.transport.RequestChannel;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.client.ClientCodec;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.client.RemoteClient;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Answer.Refusal;
import io.raftoral.workflow.internal.wire.Request;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests {@link WaitSessions} with a remote client, but without a network or an engine. A client
 * sends a separate request for each of its first {@link #DIRECT_WAITS} waits for a result. Further
 * waits share one session on the node.
 */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class WaitSessionsTest {
  private static final Duration LONG = Duration.ofMinutes(10);
  private static final int DIRECT_WAITS = 256;

  private final FakeReplica replica = new FakeReplica();
  private final RequestThreads threads = new RequestThreads("n1", 100);
  private final Map<String, CompletableFuture<Answer>> ends = new ConcurrentHashMap<>();
  private final Queue<CompletableFuture<Answer>> sessionWaits = new ConcurrentLinkedQueue<>();
  private final Set<String> directlyAwaitedIds = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean loseNextResult = new AtomicBoolean();
  private volatile boolean olderRelease;
  private volatile WaitSessions sessions = sessions(LONG.toMillis());
  private final RaftoralClient client =
      RemoteClient.connect(ClientOptions.of(List.of("127.0.0.1:1")), _ -> new Channel());

  private final class Channel implements RequestChannel {
    private final CompletableFuture<Answer> closed = new CompletableFuture<>();

    @Override
    public CompletableFuture<byte[]> request(byte[] body, Duration timeout) {
      try {
        return serve(ClientCodec.decodeCall(body).request()).applyToEither(closed, this::encode);
      } catch (InvalidProtocolBufferException e) {
        return CompletableFuture.failedFuture(e);
      }
    }

    private byte[] encode(Answer answer) {
      if (answer instanceof Answer.EndedWaits && loseNextResult.getAndSet(false)) {
        throw new IllegalStateException("the response is lost");
      }
      return ClientCodec.encode(new ClientCodec.Reply(answer, ""));
    }

    @Override
    public void close() {
      closed.completeExceptionally(new IOException("closed"));
    }
  }

  private WaitSessions sessions(long checkMs) {
    return new WaitSessions(
        replica,
        threads,
        (wait, _) -> {
          CompletableFuture<Answer> response = end(((Request.AwaitEnd) wait).workflowId()).copy();
          sessionWaits.add(response);
          return response;
        },
        checkMs);
  }

  private CompletableFuture<Answer> serve(Request request) {
    if (request instanceof Request.AwaitEnd wait) {
      directlyAwaitedIds.add(wait.workflowId());
      return end(wait.workflowId());
    }
    CompletableFuture<Answer> response = new CompletableFuture<>();
    if (request instanceof Request.OfWaitSession shared && !olderRelease) {
      sessions.serve(shared, Deadline.after(LONG), response);
    } else {
      response.complete(new Answer.Refused(Refusal.BAD_REQUEST, "needs a newer release"));
    }
    return response;
  }

  private CompletableFuture<Answer> end(String id) {
    return ends.computeIfAbsent(id, _ -> new CompletableFuture<>());
  }

  private void finish(String id, String json) {
    end(id).complete(new Answer.Completed(json.getBytes(UTF_8), false, ""));
  }

  private CompletableFuture<String> result(String id) {
    return client.handle(id).resultAsync(LONG);
  }

  private static void await(Callable<Boolean> condition) {
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .pollInterval(Duration.ofMillis(5))
        .until(condition);
  }

  @BeforeEach
  void useUpTheDirectWaits() {
    IntStream.range(0, DIRECT_WAITS).forEach(i -> assertThat(result("direct-" + i)).isNotDone());
    await(() -> directlyAwaitedIds.size() == DIRECT_WAITS);
  }

  @AfterEach
  void close() {
    client.close();
    threads.close();
  }

  @Test
  void waitsShareARequestButReceiveTheirOwnResults() {
    var results = IntStream.range(0, 1_500).mapToObj(i -> result("w" + i)).toList();
    await(() -> sessionWaits.size() == results.size());

    IntStream.range(0, results.size()).forEach(i -> finish("w" + i, "" + i));

    IntStream.range(0, results.size())
        .forEach(i -> assertThat(results.get(i).join()).isEqualTo("" + i));
    assertThat(directlyAwaitedIds).hasSize(DIRECT_WAITS);
  }

  @Test
  void aLostResponseLosesNoResult() {
    loseNextResult.set(true);
    finish("w", "1");

    assertThat(result("w").join()).isEqualTo("1");
    assertThat(sessionWaits).hasSize(2);
  }

  @Test
  void aNewSessionEndsTheOneThatItReplaces() {
    var open = result("open");
    await(() -> !sessionWaits.isEmpty());
    loseNextResult.set(true);
    finish("w", "1");

    assertThat(result("w").join()).isEqualTo("1");
    assertThat(sessionWaits.element()).isCancelled();
    assertThat(open).isNotDone();
  }

  @Test
  void aLargeResultIsFetchedSeparately() {
    String large = "1".repeat(300_000);
    finish("w", large);

    assertThat(result("w").join()).isEqualTo(large);
    assertThat(directlyAwaitedIds).contains("w");
  }

  @Test
  void aNodeOfAnOlderReleaseGetsSingleRequests() {
    olderRelease = true;
    finish("w", "1");

    assertThat(result("w").join()).isEqualTo("1");
  }

  @Test
  void anUnknownWorkflowFailsOnlyItsOwnWait() {
    var other = result("other");
    end("w").complete(Answer.unknown("w"));

    assertThatThrownBy(result("w")::join).hasCauseInstanceOf(RefusedException.class);
    assertThat(other).isNotDone();
  }

  @Test
  void aWaitThatAnOverloadedNodeRejectsIsRepeated() {
    end("w").complete(RequestThreads.OVERLOADED);
    var result = result("w");
    await(() -> !sessionWaits.isEmpty());

    ends.remove("w");
    finish("w", "1");

    assertThat(result.join()).isEqualTo("1");
  }

  @Test
  void aCancelledWaitIsRemovedFromTheNode() {
    var result = result("w");
    await(() -> !sessionWaits.isEmpty());

    result.cancel(false);

    await(sessionWaits.element()::isCancelled);
  }

  @Test
  void aNodeThatIsNotUpToDateEndsTheSessionAndTheClientOpensAnother() {
    replica.onBarrier = FakeReplica::noBarrier;
    sessions = sessions(10);
    var result = result("w");
    await(() -> sessionWaits.stream().anyMatch(CompletableFuture::isCancelled));

    sessions = sessions(LONG.toMillis());
    finish("w", "1");

    assertThat(result.join()).isEqualTo("1");
  }

  @Test
  void closingTheClientFailsItsWaits() {
    var result = result("w");
    await(() -> !sessionWaits.isEmpty());

    client.close();

    assertThatThrownBy(result::join).hasMessageContaining("the client was closed");
  }
}
