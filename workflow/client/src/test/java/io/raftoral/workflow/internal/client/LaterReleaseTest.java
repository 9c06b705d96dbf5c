package io.raftoral.workflow.internal.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.proto.Roster;
import io.raftoral.proto.v1.ClientProto;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.internal.wire.Answer;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests that unknown enum values from a later release do not prevent decoding the rest of a
 * response.
 */
class LaterReleaseTest {
  private static final int UNKNOWN_ENUM_VALUE = 4711;

  @Test
  void anUnrecognizedReplicaStateIsUnknownAndItsProblemKeepsItsName() throws Exception {
    ClientProto.RunReplicas.Builder replicas =
        ClientProto.RunReplicas.newBuilder()
            .addReplicas(
                ClientProto.RunReplica.newBuilder()
                    .setNode("n1")
                    .setState("QUARANTINED")
                    .setProblem(
                        ClientProto.RunProblem.newBuilder()
                            .setKind("POISONED")
                            .setMessage("ask a doctor")))
            .addReplicas(ClientProto.RunReplica.newBuilder().setNode("n2").setState("ACTIVE"));

    assertThat(
            decode(ClientProto.Answer.newBuilder().setReplicas(replicas), Answer.Replicas.class)
                .replicas())
        .containsExactly(
            new RunReplica(
                "n1",
                RunReplica.State.UNKNOWN,
                RunProblem.of(RunProblem.Kind.ENGINE_FAILURE, "POISONED: ask a doctor"),
                List.of(),
                0),
            new RunReplica("n2", RunReplica.State.ACTIVE, null, List.of(), 0));
  }

  @Test
  void anUnknownRunStatusMapsToRunningOrFailed() throws Exception {
    ClientProto.RunPage.Builder page =
        ClientProto.RunPage.newBuilder()
            .addRuns(
                ClientProto.RunSummary.newBuilder()
                    .setWorkflowId("paused")
                    .setStatusValue(UNKNOWN_ENUM_VALUE))
            .addRuns(
                ClientProto.RunSummary.newBuilder()
                    .setWorkflowId("expired")
                    .setStatusValue(UNKNOWN_ENUM_VALUE)
                    .setEndedAtMs(7))
            .addRuns(
                ClientProto.RunSummary.newBuilder()
                    .setWorkflowId("done")
                    .setStatus(ClientProto.RunStatus.RUN_STATUS_COMPLETED));

    assertThat(
            decode(ClientProto.Answer.newBuilder().setPage(page.setKnows(5)), Answer.Listed.class)
                .page()
                .runs())
        .extracting(run -> run.workflowId() + " " + run.status())
        .containsExactly("paused RUNNING", "expired FAILED", "done COMPLETED");
  }

  @Test
  void anUnknownKindOfOutcomeMapsToFailed() throws Exception {
    ClientProto.Ended.Builder ended =
        ClientProto.Ended.newBuilder()
            .setStatusValue(UNKNOWN_ENUM_VALUE)
            .setFailureMessage("expired");

    assertThat(decode(ClientProto.Answer.newBuilder().setEnded(ended), Answer.Failed.class))
        .isEqualTo(new Answer.Failed(null, "", "expired", null));
  }

  @Test
  void anUnknownMemberRoleMapsToLearner() throws Exception {
    ClientProto.Members.Builder members =
        ClientProto.Members.newBuilder()
            .addNodes(
                ClientProto.Member.newBuilder()
                    .setId(4)
                    .setName("n4")
                    .setAddress("h:1")
                    .setStanding("WITNESS"));

    assertThat(
            decode(ClientProto.Answer.newBuilder().setMembers(members), Answer.Members.class)
                .roster()
                .nodes())
        .containsExactly(new Roster.Node(4, "n4", "h:1", Roster.Standing.LEARNER));
  }

  @Test
  void memberRolesKeepTheNamesThatOlderReleasesKnow() {
    assertThat(Roster.Standing.values())
        .extracting(Enum::name)
        .containsExactly("VOTER", "LEARNER", "REMOVED");
  }

  @Test
  void aScheduleWithAnUnknownPolicyCanBeShownButNotCreated() throws Exception {
    WorkflowProto.Schedule.Builder schedule =
        WorkflowProto.Schedule.newBuilder()
            .setId("s")
            .setType("order")
            .setEveryMs(1000)
            .setOverlapValue(UNKNOWN_ENUM_VALUE);

    ClientProto.Schedules.Builder listed =
        ClientProto.Schedules.newBuilder().addSchedules(schedule);
    assertThat(
            decode(ClientProto.Answer.newBuilder().setSchedules(listed), Answer.Schedules.class)
                .schedules())
        .extracting(each -> each.overlap())
        .containsExactly(OverlapPolicy.SKIP);

    WorkflowProto.CreateSchedule.Builder create =
        WorkflowProto.CreateSchedule.newBuilder().setSchedule(schedule);
    assertThatThrownBy(() ->
            ClientCodec.decodeCall(
                ClientProto.Request.newBuilder().setCreateSchedule(create).build().toByteArray()))
        .isInstanceOf(InvalidProtocolBufferException.class)
        .hasMessageContaining(
            "what a schedule does when runs overlap is not known to this release");
  }

  @Test
  void aFilterWithAnUnknownStatusIsRejected() {
    ClientProto.ListRuns.Builder list =
        ClientProto.ListRuns.newBuilder().setPageSize(1).setStatusValue(UNKNOWN_ENUM_VALUE);

    assertThatThrownBy(() ->
            ClientCodec.decodeCall(
                ClientProto.Request.newBuilder().setListRuns(list).build().toByteArray()))
        .as("ignoring the unknown status would return runs that do not match")
        .isInstanceOf(InvalidProtocolBufferException.class);
  }

  private static <A extends Answer> A decode(ClientProto.Answer.Builder answer, Class<A> type)
      throws Exception {
    return type.cast(ClientCodec.decodeReply(answer.build().toByteArray()).answer());
  }
}
