package io.raftoral.workflow.internal.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.proto.Roster;
import io.raftoral.proto.v1.ClientProto;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.ClusterStatus;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.HistoryPage;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.QueuePlace;
import io.raftoral.workflow.QueueWait;
import io.raftoral.workflow.RefusedException.RefusalDetail;
import io.raftoral.workflow.RunAction;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunDivergence;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunPage;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.RunThread;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.VariableCondition;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Answer.Refusal;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Request.ChangeSchedule;
import io.raftoral.workflow.internal.wire.Request.Replicas.Decision;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.Schedule;
import io.raftoral.workflow.internal.wire.ScheduleWindow;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("quick")
class ClientCodecTest {
  private static final RunSummary RUNNING =
      new RunSummary(
          "order ö 1",
          7,
          "order",
          2,
          RunStatus.RUNNING,
          Instant.ofEpochMilli(1_700_000_000_123L),
          null,
          3,
          null,
          0);
  private static final RunSummary ENDED =
      new RunSummary(
          "o2",
          8,
          "order",
          2,
          RunStatus.COMPLETED,
          Instant.ofEpochMilli(5),
          Instant.ofEpochMilli(6),
          50_000,
          null,
          9);
  private static final RunActivity ACTIVITY =
      new RunActivity(
          "4.1.",
          "effect",
          "charge",
          2,
          Instant.ofEpochMilli(5),
          Instant.ofEpochMilli(6),
          "n1",
          Instant.ofEpochMilli(3),
          "no",
          Instant.ofEpochMilli(4),
          "{\"copied\": 7}");
  private static final RunDivergence DIVERGENCE =
      new RunDivergence(
          "n2",
          Instant.ofEpochMilli(5),
          new RunProblem(RunProblem.Kind.DIVERGED, "m", 3, "e", "a", "l", List.of()));
  private static final NodeStatus NODE =
      new NodeStatus(
          "n1",
          "127.0.0.1:7101",
          true,
          "leader",
          4,
          "n1",
          true,
          10,
          9,
          8,
          "abc",
          2,
          1,
          0,
          List.of("no room"),
          null,
          0,
          null,
          1,
          0,
          List.of(),
          null);
  private static final NodeStatus UNREACHABLE_NODE =
      new NodeStatus(
          "n2",
          "127.0.0.1:7102",
          false,
          "",
          0,
          null,
          false,
          0,
          0,
          0,
          "",
          0,
          0,
          -1,
          List.of(),
          null,
          0,
          null,
          0,
          0,
          List.of(),
          null);

  private static final Schedule SCHEDULE =
      new Schedule(
          "s",
          "order",
          new byte[] {'1'},
          ScheduleTiming.cron("0 3 * * *", ZoneId.of("Europe/Berlin")),
          OverlapPolicy.BUFFER_ONE,
          60_000,
          Map.of("tenant", "blue"),
          7,
          Schedule.Progress.NONE);

  static Stream<Request> requests() {
    return Stream.of(
        new Request.AwaitEnd("id"),
        new Request.PollWaits(-7),
        new Request.UpdateWaits(
            -7,
            true,
            8,
            List.of(
                new Request.UpdateWaits.Added(1, new Request.AwaitEnd("id", 2), 3),
                new Request.UpdateWaits.Added(4, new Request.AwaitUpdate("id", "r"), 5)),
            List.of(6L)),
        new Request.Describe("ünïcödé 🚀"),
        new Request.Describe("id", 7),
        new Request.Diverged("id", 7, DIVERGENCE, "r"),
        new Request.ListRuns(RunFilter.ALL),
        new Request.ListRuns(
            RunFilter.ALL
                .withType("order")
                .withStatus(RunStatus.FAILED)
                .withPageSize(1000)
                .withPageToken("token")),
        new Request.ListRuns(
            RunFilter.ALL
                .withStarted(Instant.ofEpochMilli(5), Instant.ofEpochMilli(7))
                .withVariables(
                    Stream.of(VariableCondition.Comparison.values())
                        .map(comparison -> new VariableCondition("b", comparison, "\"x\""))
                        .toList())),
        new Request.ListRuns(
            RunFilter.ALL
                .withStuckFor(Duration.ofMinutes(5))
                .withWorkflowId("id")
                .withDiverged()
                .withNewest()
                .withChanged("sms")
                .withUnchanged("mail")),
        new Request.History("id", "00ff", HistoryPage.MAX_PAGE_SIZE),
        new Request.History("id", "", 7),
        new Request.Replicas("id", Decision.NONE, true),
        new Request.Replicas("id", Decision.NONE),
        new Request.Replicas("id", Decision.RETRY),
        new Request.Replicas("id", Decision.SKIP),
        new Request.Announce(1L << 40, "n1", List.of(new TypeVersion("order", 2)), "r"),
        new Request.CreateSchedule(SCHEDULE, "r"),
        new Request.CreateSchedule(SCHEDULE, "r", true, "3f-1"),
        new ChangeSchedule("s", ChangeSchedule.Kind.BACKFILL, 1, 2, "r", "3f-1"),
        new ChangeSchedule("s", ChangeSchedule.Kind.DELETE, "r"),
        new Request.CreateSchedule(
            SCHEDULE.withWindow(new ScheduleWindow(Instant.EPOCH, Instant.ofEpochMilli(7))), "r"),
        new Request.CreateSchedule(SCHEDULE, "r", true, ""),
        new Request.AskSchedules(""),
        new Request.AskSchedules("s"),
        new Request.PutQueue(
            "q",
            QueueLimits.atMost(50).withRate(200, Duration.ofSeconds(1)).withRunningPerKey(1),
            true,
            "r",
            "1-2"),
        new Request.ChangeQueue("q", Request.ChangeQueue.Kind.PURGE, "r", "1-2"),
        new Request.PauseType("Order", true, 5, 60_000, "r"),
        new Request.AcceptChange("Order", "charge", "r"),
        new Request.AskQueues("q", "01"),
        new Request.AskRecovery(""),
        new Request.AskInbox("w", 7),
        new Request.AskFailingSteps(""),
        new Request.AskFailingSteps("w"),
        new Request.ChangeRecovery(Request.ChangeRecovery.Kind.RESUME, List.of("a", "b"), "r"),
        new Request.Restart("id", 7, 2, "r"),
        new Request.Restart("id", 7, 2, "r", 17, "", false),
        new Request.Restart("id", 7, 2, "r", 0, "mia", true),
        new Request.Cancel("id", "r", "why", true),
        new Request.Cancel("id", "r", "why", true, 17, "mia"),
        new Request.ChangeMember(Request.ChangeMember.Kind.ADD, "n4", "127.0.0.1:7104", true),
        new Request.ChangeMember(Request.ChangeMember.Kind.PROMOTE, "n4", "", false),
        new Request.ChangeMember(Request.ChangeMember.Kind.REMOVE, "n4", "", false),
        new Request.AskMembers(true),
        new Request.AskMembers(false),
        new Request.AskCluster(false),
        new Request.AskCluster(true),
        new Request.AskNode(),
        new Request.AskNode(true),
        new Request.AskStatistics(3600),
        new Request.AskTypes(),
        new Request.Search(RunSearch.ALL),
        new Request.Search(
            RunSearch.ALL
                .withStatuses(Set.of(RunStatus.FAILED, RunStatus.RUNNING))
                .withIdPrefix("ü")
                .withEnded(Instant.ofEpochMilli(5), null)
                .withParent("p")
                .withOrder(RunSearch.Order.ID)));
  }

  @ParameterizedTest
  @MethodSource("requests")
  void requestsSurviveARoundTrip(Request request) throws Exception {
    ClientCodec.Call call = new ClientCodec.Call(request, true);
    assertThat(ClientCodec.decodeCall(ClientCodec.encode(call))).isEqualTo(call);
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 7_000})
  void signalWithStartSurvivesARoundTrip(long delayMs) throws Exception {
    Request.Start start =
        new Request.Start(
            "order",
            3,
            "id",
            "1".getBytes(StandardCharsets.UTF_8),
            5_000,
            Map.of("tenant", "blue"),
            delayMs);
    Request.StartAgain again =
        new Request.StartAgain(
            start,
            "r",
            IdReuse.IF_FAILED,
            "pay",
            "7".getBytes(StandardCharsets.UTF_8),
            false,
            null);

    ClientCodec.Call call =
        ClientCodec.decodeCall(ClientCodec.encode(new ClientCodec.Call(again, false)));

    assertThat(call.request()).usingRecursiveComparison().isEqualTo(again);
  }

  @Test
  void updateWithStartIsOfAKindThatOlderReleasesRefuse() throws Exception {
    byte[] json = "1".getBytes(StandardCharsets.UTF_8);
    Request.StartAgain sent =
        new Request.StartAgain(
            new Request.Start("order", 3, "id", json),
            "r",
            IdReuse.NEVER,
            "add",
            json,
            false,
            QueueEntry.in("q"),
            true);
    byte[] bytes = ClientCodec.encode(new ClientCodec.Call(sent, false));
    assertThat(ClientCodec.decodeCall(bytes).request()).usingRecursiveComparison().isEqualTo(sent);
    assertThat(ClientProto.Request.parseFrom(bytes).hasStartAndUpdate()).isTrue();
  }

  @Test
  void startsIntoQueuesAreOfAKindThatOlderReleasesRefuse() throws Exception {
    Request.Start start = new Request.Start("order", 3, "id", "1".getBytes(StandardCharsets.UTF_8));
    QueueEntry entry = QueueEntry.in("q").withKey("k").withPriority(2).withDeduplicationKey("d");
    Request.StartAgain queued =
        new Request.StartAgain(start, "r", IdReuse.NEVER, "", new byte[0], false, entry);
    byte[] bytes = ClientCodec.encode(new ClientCodec.Call(queued, false));
    assertThat(ClientCodec.decodeCall(bytes).request())
        .usingRecursiveComparison()
        .isEqualTo(queued);
    assertThat(ClientProto.Request.parseFrom(bytes).getBodyCase())
        .isEqualTo(ClientProto.Request.BodyCase.START_QUEUED);

    ClientProto.Request invalidPriority =
        ClientProto.Request.newBuilder()
            .setStartQueued(
                ClientProto.StartAgain.newBuilder()
                    .setQueue(WorkflowProto.QueueEntry.newBuilder().setQueue("q").setPriority(77)))
            .build();
    assertThatThrownBy(() -> ClientCodec.decodeCall(invalidPriority.toByteArray()))
        .isInstanceOf(InvalidProtocolBufferException.class)
        .hasMessageContaining("a priority is 1 to 9, not 77");
  }

  @Test
  void startsSurviveARoundTrip() throws Exception {
    byte[] input = "{\"a\":1}".getBytes(StandardCharsets.UTF_8);
    byte[] bytes =
        ClientCodec.encode(new ClientCodec.Call(new Request.Start("order", 3, "id", input), false));
    ClientCodec.Call call = ClientCodec.decodeCall(bytes);
    assertThat(call.forwarded()).isFalse();
    assertThat(call.request())
        .isInstanceOfSatisfying(
            Request.Start.class,
            start -> {
              assertThat(start.type()).isEqualTo("order");
              assertThat(start.version()).isEqualTo(3);
              assertThat(start.workflowId()).isEqualTo("id");
              assertThat(start.inputJson()).isEqualTo(input);
            });
  }

  /** A failure with a cause, stack frames, fields and a failed compensation. */
  private static final Result.Failure FAILURE =
      new Result.Failure(
          "shop.Declined",
          "no",
          List.of("java.lang.Exception"),
          new Result.Origin(
              List.of("shop.Bank.charge(Bank.java:7)"),
              new Result.Failure(
                  "java.net.ConnectException", "refused", List.of("java.io.IOException")),
              List.of(new Result.Failure("shop.NoRefund", "", List.of())),
              new TreeMap<>(Map.of("code", "51"))));

  static Stream<Answer> answers() {
    Map<String, String> variables = new LinkedHashMap<>();
    variables.put("z", "1");
    variables.put("a", "\"x\"");
    RunDescription full =
        new RunDescription(
            ENDED,
            "{}",
            "7",
            "E",
            "",
            variables,
            List.of(new RunDescription.Checkpoint(1, "EFFECT", "charge", "\"v\"", 4)),
            "stuck",
            FAILURE.trace(),
            List.of(ACTIVITY),
            Map.of("tenant", "blue"),
            7,
            List.of(DIVERGENCE),
            List.of("pay"),
            "parent",
            "n2",
            List.of(new RunAction(Instant.ofEpochMilli(5), "signal", "pay", "mia")));
    RunDescription bare =
        new RunDescription(
            RUNNING, "null", null, null, null, Map.of(), List.of(), null, null, List.of(), Map.of(),
            0, List.of(), List.of(), "", null, List.of());
    return Stream.of(
        new Answer.Started(1L << 40),
        new Answer.Failed(RunStatus.FAILED, "java.lang.IllegalStateException", "no", null),
        Answer.Failed.of(RunStatus.FAILED, FAILURE),
        new Answer.StillRunning(),
        new Answer.Described(full),
        new Answer.Described(bare),
        new Answer.Listed(new RunPage(List.of(RUNNING, ENDED), "next")),
        new Answer.Listed(new RunPage(List.of(), "")),
        new Answer.History(
            new HistoryPage(
                List.of(
                    new HistoryEntry(
                        "3.1.", 2, Instant.ofEpochMilli(9), "now", "n", "v", 4, "", "")),
                "aa"),
            Map.of(),
            Map.of()),
        new Answer.Replicas(
            List.of(
                new RunReplica("n1", RunReplica.State.ASLEEP, null, List.of(), 0),
                new RunReplica(
                    "n3",
                    RunReplica.State.ACTIVE,
                    null,
                    List.of(new RunThread(ACTIVITY, List.of("a", "b"))),
                    0),
                new RunReplica(
                    "n2",
                    RunReplica.State.BLOCKED,
                    new RunProblem(
                        RunProblem.Kind.DIVERGED, "m", 3, "e", "a", "l", List.of("s", "t")),
                    List.of(),
                    0))),
        new Answer.Queues(
            List.of(
                new QueueDescription(
                    "q",
                    QueueLimits.NONE,
                    true,
                    false,
                    Instant.ofEpochMilli(1),
                    2,
                    3,
                    4,
                    0.5,
                    Instant.ofEpochMilli(5),
                    List.of(new QueuePlace("w", 6, "e", "k", Instant.ofEpochMilli(7), "05")),
                    List.of(new QueueWait("v", 8, "f", "l", 9, Instant.ofEpochMilli(10), "01")),
                    "1-2"))),
        new Answer.Schedules(List.of(SCHEDULE)),
        new Answer.Members(
            new Roster(
                3,
                List.of(
                    new Roster.Node(1, "n1", "127.0.0.1:7101", Roster.Standing.VOTER),
                    new Roster.Node(2, "n2", "127.0.0.1:7102", Roster.Standing.REMOVED),
                    new Roster.Node(3, "n3", "127.0.0.1:7103", Roster.Standing.LEARNER))),
            Map.of("n1", 1L, "n2", 2L),
            "backup-1"),
        new Answer.Cluster(new ClusterStatus("c", List.of(NODE, UNREACHABLE_NODE), "9f3c")),
        new Answer.Node(NODE, "", List.of()));
  }

  @ParameterizedTest
  @MethodSource("answers")
  void responsesSurviveARoundTrip(Answer answer) throws Exception {
    ClientCodec.Reply reply = new ClientCodec.Reply(answer, "127.0.0.1:7101");
    assertThat(ClientCodec.decodeReply(ClientCodec.encode(reply))).isEqualTo(reply);
  }

  @Test
  void variablesKeepTheirOrder() throws Exception {
    Answer answer = answers().filter(Answer.Described.class::isInstance).findFirst().orElseThrow();
    Answer decoded =
        ClientCodec.decodeReply(ClientCodec.encode(new ClientCodec.Reply(answer, ""))).answer();
    assertThat(((Answer.Described) decoded).description().variables().keySet())
        .containsExactly("z", "a");
  }

  @ParameterizedTest
  @EnumSource(Refusal.class)
  void everyRefusalHasACodeOfItsOwn(Refusal refusal) throws Exception {
    ClientCodec.Reply reply = new ClientCodec.Reply(new Answer.Refused(refusal, "because"), "");
    assertThat(ClientCodec.decodeReply(ClientCodec.encode(reply))).isEqualTo(reply);
    assertThat(refusal.toException("because")).hasMessage("because");
  }

  @ParameterizedTest
  @CsvSource({
    "mia is not authorized: this request requires the role reader,DENIED",
    "n1 cannot read the request: unknown kind,UNSUPPORTED",
    "query q of w failed: n1 cannot read the request: unknown kind,NONE",
    "query q of w failed: mia is not authorized: no role,NONE",
    "the input is malformed,NONE"
  })
  void theMessageOfARefusalCountsOnlyIfAnOlderNodeSentIt(String message, RefusalDetail inferred)
      throws Exception {
    for (RefusalDetail sent : RefusalDetail.values()) {
      var refused = new Answer.Refused(Refusal.BAD_REQUEST, message, sent);
      var wire =
          ClientProto.Answer.parseFrom(ClientCodec.encode(new ClientCodec.Reply(refused, "")));
      var older = wire.toBuilder().setRefused(wire.getRefused().toBuilder().clearDetail()).build();

      assertThat(detailOf(wire)).isEqualTo(sent);
      assertThat(detailOf(older)).isEqualTo(inferred);
      assertThat(older.getRefused().getCode())
          .isEqualTo(ClientProto.RefusalCode.REFUSAL_CODE_BAD_REQUEST);
      assertThat(refused.toException()).hasMessage(message).hasNoCause();
    }
    assertThat(RefusalDetail.of(Refusal.LIMIT_EXCEEDED.toException(message)))
        .isEqualTo(RefusalDetail.NONE);
  }

  private static RefusalDetail detailOf(ClientProto.Answer wire) throws Exception {
    var refused = (Answer.Refused) ClientCodec.decodeReply(wire.toByteArray()).answer();
    return RefusalDetail.of(refused.toException());
  }

  @Test
  void unknownRejectionCodesAreTreatedAsUnknownOutcomes() throws Exception {
    byte[] bytes =
        ClientProto.Answer.newBuilder()
            .setRefused(ClientProto.Refused.newBuilder().setCodeValue(4711).setMessage("?"))
            .build()
            .toByteArray();
    assertThat(ClientCodec.decodeReply(bytes).answer())
        .isEqualTo(new Answer.Refused(Refusal.OUTCOME_UNKNOWN, "?"));
  }

  @Test
  void aRequestWhoseSenderWouldLoseDataIsRejected() throws Exception {
    Request create =
        requests().filter(Request.CreateSchedule.class::isInstance).findFirst().orElseThrow();
    var sent =
        ClientProto.Request.parseFrom(ClientCodec.encode(new ClientCodec.Call(create, false)));
    var withoutWindow = sent.toBuilder();
    withoutWindow.getCreateScheduleBuilder().clearKnowsStartAndEnd();

    for (var old : List.of(sent.toBuilder().clearKnowsReferences(), withoutWindow)) {
      assertThatThrownBy(() -> ClientCodec.decodeCall(old.build().toByteArray()))
          .hasMessageContaining("older than release 0.10.0");
    }
  }

  @Test
  void runsFromANodeThatMayIgnoreConditionsAreRefused() {
    var page = RunCodec.encode(new Answer.Listed(new RunPage(List.of(RUNNING), "")));

    assertThat(page.getKnows()).isEqualTo(5);
    assertThat(RunCodec.decode(page.toBuilder().setKnows(4).build()))
        .isInstanceOfSatisfying(
            Answer.Refused.class, refused -> assertThat(refused.message()).contains("upgrade"));
  }

  @Test
  void theDecoderRejectsInvalidMessages() {
    assertThatThrownBy(() -> ClientCodec.decodeCall(new byte[] {1, 2, 3}))
        .isInstanceOf(InvalidProtocolBufferException.class);
    assertThatThrownBy(() -> ClientCodec.decodeCall(new byte[0]))
        .isInstanceOf(InvalidProtocolBufferException.class);
    byte[] hugePage =
        ClientProto.Request.newBuilder()
            .setListRuns(ClientProto.ListRuns.newBuilder().setPageSize(-1))
            .build()
            .toByteArray();
    assertThatThrownBy(() -> ClientCodec.decodeCall(hugePage))
        .hasMessageContaining("page size must be 1 to 1000");
    byte[] hugeVersion =
        ClientProto.Request.newBuilder()
            .setStart(ClientProto.Start.newBuilder().setVersion(-1))
            .build()
            .toByteArray();
    assertThatThrownBy(() -> ClientCodec.decodeCall(hugeVersion))
        .hasMessageContaining("version is out of range");
  }
}
