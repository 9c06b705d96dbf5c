package io.raftoral.workflow.internal.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.EffectCounts;
import io.raftoral.workflow.EffectProgress;
import io.raftoral.workflow.TaskStatus;
import io.raftoral.workflow.Tasks;
import io.raftoral.workflow.internal.spi.HostPort;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.TaskExecution;
import io.raftoral.workflow.internal.wire.TaskReport;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class TaskCodecTest {
  private static final byte[] JSON = ProtocolClient.bytes("{\"a\":1}");
  private static final List<String> NAMES = List.of("mail", "render");

  private static final List<Request> REQUESTS =
      List.of(
          new Request.AskTasks("n1"),
          new Request.ReportAbandoned("n1", "w", NAMES, 0, false),
          new Request.ReportAbandoned("n1", "w", NAMES, 3, true),
          new Request.AwaitTasks("n1", "w", NAMES),
          exchange(
              List.of(
                  TaskReport.heartbeat("n1.a.1", null),
                  TaskReport.heartbeat("n1.a.2", new byte[0]),
                  new TaskReport(
                      "n1.a.3", JSON, new Result.Value(JSON), Map.of("cents", -5L), false),
                  TaskReport.of(
                      "n1.a.4",
                      Result.Failure.of(new IOException("a", new IllegalStateException("b")))),
                  TaskReport.of("n1.a.5", Result.UNKNOWN),
                  TaskReport.release("n1.a.6")),
              8,
              1_000));

  private static final List<Answer> ANSWERS =
      List.of(
          new Answer.TaskBatch(
              List.of(
                  new TaskExecution(
                      "n1.a.1",
                      JSON,
                      new byte[0],
                      new EffectContext(
                          "w",
                          "mail",
                          2,
                          "i",
                          "o",
                          7,
                          "n1",
                          EffectProgress.NONE,
                          "t",
                          Map.of("h", "v"),
                          false,
                          EffectCounts.NONE),
                      "a",
                      Map.of("cents", 5L),
                      1_024)),
              Map.of("n1.a.0", new Tasks.Receipt(Tasks.Verdict.DUPLICATE, "why")),
              true),
          new Answer.OpenTasks(
              new TaskStatus(
                  List.of(new TaskStatus.Demand("mail", 1, 2, 3, Duration.ofMillis(4), "w")),
                  List.of(new TaskStatus.ConnectedWorker("w", NAMES, 2, Duration.ofMillis(5))),
                  List.of()),
              Map.of("w", 3)));

  private static Request exchange(List<TaskReport> reports, int max, long leaseMs) {
    return new Request.ExchangeTasks("n1", "w", NAMES, reports, "take", max, leaseMs);
  }

  private static byte[] encode(Request request) {
    return ClientCodec.encode(new ClientCodec.Call(request, false));
  }

  @Test
  void messagesSurviveARoundTrip() throws InvalidProtocolBufferException {
    for (Request request : REQUESTS) {
      assertThat(ClientCodec.decodeCall(encode(request)).request())
          .usingRecursiveComparison()
          .isEqualTo(request);
    }
    for (Answer answer : ANSWERS) {
      byte[] bytes = ClientCodec.encode(new ClientCodec.Reply(answer, ""));
      assertThat(ClientCodec.decodeReply(bytes).answer())
          .usingRecursiveComparison()
          .isEqualTo(answer);
    }
  }

  @Test
  void requestsBeyondTheLimitsAreRefused() {
    Map<Request, String> invalid =
        Map.of(
            exchange(List.of(), -1, 1_000),
            "the number of tasks to take",
            exchange(List.of(), 1, 0),
            "the lease of a task",
            exchange(List.of(), 1, Long.MIN_VALUE),
            "the lease of a task",
            exchange(Collections.nCopies(1_001, TaskReport.release("x")), 1, 1_000),
            "the number of reports",
            exchange(List.of(TaskReport.release("x".repeat(201))), 1, 1_000),
            "the length of an execution ID",
            new Request.AwaitTasks("n1", "w", List.of()),
            "1 to 256 tasks",
            new Request.AwaitTasks("n1", "two\nlines", NAMES),
            "only letters");
    invalid.forEach((request, message) ->
        assertThatThrownBy(() -> ClientCodec.decodeCall(encode(request)))
            .isInstanceOf(InvalidProtocolBufferException.class)
            .hasMessageContaining(message));
  }

  @Test
  void corruptedRequestsAreDecodedOrRefused() {
    Random random = new Random(61);
    int refused = 0;
    for (int round = 0; round < 20_000; round++) {
      byte[] bytes = encode(REQUESTS.get(random.nextInt(REQUESTS.size())));
      // The first two bytes say that this is a task request.
      bytes[2 + random.nextInt(bytes.length - 2)] = (byte) random.nextInt();
      try {
        ClientCodec.decodeCall(
            random.nextInt(10) == 0 ? Arrays.copyOf(bytes, random.nextInt(bytes.length)) : bytes);
      } catch (InvalidProtocolBufferException expected) {
        refused++;
      }
    }
    assertThat(refused).isBetween(1, 19_999);
  }

  @Test
  void anExecutionIdNamesItsNode() {
    assertThat(TaskExecution.nodeOf(TaskExecution.id("shop-0.eu.1", -1, 17)))
        .isEqualTo("shop-0.eu.1");
    assertThat(
            List.of("", ".", "..", "n1.a", ".a.1", "n1.x.1", "n 1.a.1", "n".repeat(200) + ".a.1"))
        .allSatisfy(id -> assertThat(TaskExecution.nodeOf(id)).isNull());
  }

  @Test
  void requestsForAnUnreachableConfiguredAddressGoThroughAnotherNode() {
    HostPort moved = HostPort.parse("address", "shop-0:7100");
    HostPort other = HostPort.parse("address", "shop-1:7100");
    NodeRoutes routes = new NodeRoutes(List.of(moved, other), target -> new CompletableFuture<>());
    routes.onResponse("shop-0:7100", moved, false);
    assertThat(routes.choose("shop-0:7100")).isEqualTo(other);
  }

  @Test
  void requestsForAnUnreachableAddressGoThroughAConfiguredOneUntilThatFailsToo() {
    HostPort balancer = HostPort.parse("address", "balancer:7100");
    HostPort advertised = HostPort.parse("address", "shop-0:7100");
    NodeRoutes routes = new NodeRoutes(List.of(balancer), target -> new CompletableFuture<>());
    assertThat(routes.choose("shop-0:7100")).isEqualTo(advertised);
    routes.onResponse("shop-0:7100", advertised, false);
    assertThat(routes.choose("shop-0:7100")).isEqualTo(balancer);
    routes.onResponse("shop-0:7100", balancer, false);
    assertThat(routes.choose("shop-0:7100")).isEqualTo(advertised);
  }

  @Test
  void workerReturnsToAnAdvertisedAddressOnlyAfterItRespondsToAProbe() {
    HostPort balancer = HostPort.parse("address", "balancer:7100");
    HostPort advertised = HostPort.parse("address", "shop-0:7100");
    CompletableFuture<String> probe = new CompletableFuture<>();
    NodeRoutes routes = new NodeRoutes(List.of(balancer), target -> probe);
    routes.onResponse("shop-0:7100", advertised, false);
    assertThat(routes.choose("shop-0:7100")).isEqualTo(balancer);
    probe.complete("response");
    assertThat(routes.choose("shop-0:7100")).isEqualTo(advertised);
  }
}
