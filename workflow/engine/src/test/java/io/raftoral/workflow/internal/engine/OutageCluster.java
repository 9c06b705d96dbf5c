package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Effect;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.client.ProtocolClient;
import io.raftoral.workflow.internal.client.Requester;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Three nodes, a client, and a service that books each key once but may lose its replies. */
@SuppressWarnings("NullAway.Init")
final class OutageCluster {
  static final RetryPolicy TWICE = RetryPolicy.exponential(2, Duration.ofSeconds(1));

  final List<EffectContext> calls = new ArrayList<>();

  /** The side effects whose replies are lost. */
  final Set<String> down = new HashSet<>(Set.of("charge"));

  RacingCluster racing;

  final RaftoralClient client =
      new ProtocolClient(
          new Requester() {
            @Override
            public Answer ask(Request request, Deadline deadline) {
              if (request instanceof Request.Command command) {
                var answer = racing.propose(command);
                racing.nodes.settle();
                if (answer.isCompletedExceptionally()) {
                  throw (RuntimeException) answer.exceptionNow();
                }
                return answer.resultNow();
              }
              return racing
                  .nodes
                  .engine(racing.nodes.leader())
                  .views()
                  .answer((Request.Read) request);
            }

            @Override
            public void close() {}
          },
          Duration.ofMinutes(1),
          List.of(),
          null);

  void run(WorkflowType<?, ?>... types) {

    racing = new RacingCluster(types);
    racing.start().finish();
  }

  void upgrade(WorkflowType<?, ?>... types) {
    racing.deployed.deploy(types);
    racing.finish();
  }

  String book(EffectContext call) {
    calls.add(call);
    if (down.contains(call.effect())) {
      throw new IllegalStateException(call.effect() + ": 504");
    }
    return call.effect();
  }

  Effect<String> step(WorkflowContext context, String name) {
    return context
        .sideEffect(name, String.class, this::book)
        .withHeartbeatTimeout(Duration.ofDays(365))
        .withRetry(TWICE);
  }

  /** Lets the run finish, and checks which calls had distinct operation keys. */
  void assertBooked(String... names) {
    racing.finish();
    for (int node = 1; node <= 3; node++) {
      assertThat(racing.nodes.engine(node).status().divergences()).isZero();
    }
    Set<String> keys = new HashSet<>();
    assertThat(
            calls.stream().filter(call -> keys.add(call.operationKey())).map(EffectContext::effect))
        .containsExactlyInAnyOrder(names);
  }

  List<String> warnings() {
    return client.warnings("w", racing.run().summary().run()).stream()
        .map(RunWarning::message)
        .toList();
  }
}
