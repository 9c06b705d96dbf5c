package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.annotated.Registration;
import io.raftoral.workflow.internal.bytecode.CodeFingerprint;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.lint.LintPolicy;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/** Three nodes whose workflow code is replaced node by node. */
final class DeployedCluster {
  /** Enough runs that every node owns some. */
  static final List<String> IDS = List.of("a", "b", "c", "d", "e", "f");

  /** The underlying three-node cluster. */
  final TestCluster three;

  private final String typeName;
  private int requests;

  DeployedCluster(OwnersMode owners, WorkflowType<?, ?>... types) {
    this(owners, config -> config, types);
  }

  DeployedCluster(
      OwnersMode owners, UnaryOperator<EngineConfig> change, WorkflowType<?, ?>... types) {
    typeName = types[0].name();
    three = TestCluster.unopened(3, change, types);
    Map<Class<?>, Integer> builds = new HashMap<>();
    three.fingerprints =
        type ->
            type.code() instanceof CodeFingerprint.Written
                ? CodeFingerprint.of(type.code())
                : builds.computeIfAbsent(
                    SingleAttempts.unwrapped(type).getClass(), lambda -> builds.size() + 1);
    (owners == OwnersMode.EVERY_NODE ? three.share() : three).open();
    three.elect(1);
    three.settle();
    three.announceAll();
    three.advance(3_000);
  }

  /** Returns the workflow type of an annotated class, without lint checks. */
  static WorkflowType<?, ?> build(Class<?> workflow, Object... dependencies) {
    return Registration.of(workflow, true, LintPolicy.NONE, dependencies);
  }

  /** Encodes JSON that is written with single quotes instead of double quotes. */
  static byte[] json(String text) {
    return text.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
  }

  /** Restarts every node in turn with these types. */
  void deploy(WorkflowType<?, ?>... types) {
    IntStream.rangeClosed(1, 3).forEach(node -> deployTo(node, types));
  }

  /** Restarts one node, which then leads, so that it executes runs under either ownership mode. */
  void deployTo(int node, WorkflowType<?, ?>... types) {
    three.engine(node).makeDurable();
    three.crash(node);
    three.node(node).registered = List.of(types);
    three.restart(node);
    three.elect(node);
    three.settle();
    three.announce(node);
    three.advance(5_000);
  }

  /** Sends a request to the node that can execute it, and returns its completed response. */
  CompletableFuture<Answer> send(Request.Command request) {
    // Like a client, this keeps trying while a run moves to another node.
    for (int attempt = 0; attempt < 30; attempt++) {
      CompletableFuture<Answer> answer = three.engine(attempt % 3 + 1).requests().execute(request);
      three.advance(500);
      boolean wrongNode =
          answer.isCompletedExceptionally()
              && answer.exceptionNow() instanceof RefusedException refused
              && refused.code() == RefusedException.Code.NO_LEADER;
      if (!wrongNode) {
        return answer;
      }
    }
    throw new AssertionError("no node executes " + request.shown());
  }

  void execute(Request.Command request) {
    assertThat(send(request)).isCompleted();
  }

  void acceptChange(String name) {
    execute(new Request.AcceptChange(typeName, name, nextRequestId()));
  }

  String nextRequestId() {
    return "r" + ++requests;
  }

  void start(String id, String input) {
    execute(new Request.Start(typeName, 0, id, json(input)));
  }

  void startAll(String input) {
    IDS.forEach(id -> start(id, input));
  }

  void signal(String id, String name, String value) {
    execute(new Request.Signal(id, nextRequestId(), name, json(value), false));
  }

  void signalAll(String name, String value) {
    IDS.forEach(id -> signal(id, name, value));
  }

  RunDescription describe(String id) {
    return three.describe(three.leader(), id);
  }

  /** The problems of a run's replicas, on all nodes. */
  List<String> problems(String id) {
    return IntStream.rangeClosed(1, 3)
        .mapToObj(node -> three.describe(node, id).problem())
        .filter(problem -> problem != null)
        .toList();
  }

  void assertAllBlocked(String... messageParts) {
    for (String id : IDS) {
      assertThat(describe(id).summary().status())
          .as("%s", describe(id))
          .isEqualTo(RunStatus.RUNNING);
      assertThat(problems(id))
          .as(id)
          .isNotEmpty()
          .allSatisfy(problem -> assertThat(problem).contains(messageParts));
    }
  }

  void assertAllCompleted(String result) {
    for (String id : IDS) {
      assertThat(describe(id).result())
          .as("%s %s", problems(id), describe(id))
          .isEqualTo(result.replace('\'', '"'));
    }
    assertThat(three.digests()).containsOnly(three.digests().getFirst());
  }

  void assertNeverBlocked() {
    IntStream.rangeClosed(1, 3).forEach(node -> assertThat(three.node(node).blocked).isEmpty());
  }

  /** Asserts that no replica has blocked, and that no divergence was reported. */
  void assertNoAlert() {
    assertNeverBlocked();
    IDS.forEach(id -> assertThat(describe(id).divergences()).isEmpty());
  }
}
