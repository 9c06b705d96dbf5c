package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Three nodes on which a test decides which of two events is committed first. The run is "w". */
final class RacingCluster {
  static final Duration SECOND = Duration.ofSeconds(1);

  /** The rules that a stored run may have. Other tests use {@link RacingCluster#type}. */
  enum Rules {
    THREADS(OldRules.THREADS),
    EDITION_1(OldRules.EDITION_1),
    EDITION_2(OldRules.EDITION_2),
    EDITION_3(OldRules.NONE);

    @SuppressWarnings("ImmutableEnumChecker") // a record of primitives
    private final OldRules rules;

    Rules(OldRules rules) {
      this.rules = rules;
    }

    OldRules stored() {
      return rules;
    }

    /** Whether these rules include those that edition 2 introduced. */
    boolean includeEdition2() {
      return rules.edition() >= 2;
    }

    WorkflowType<String, String> type(WorkflowCode<String, String> code) {
      return type("w", code);
    }

    WorkflowType<String, String> type(String name, WorkflowCode<String, String> code) {
      return this == EDITION_3
          ? RacingCluster.type(name, code)
          : WorkflowType.of(name, 1, String.class, String.class, code).withOldRules(rules);
    }
  }

  final DeployedCluster deployed;
  final TestCluster nodes;

  RacingCluster(WorkflowType<?, ?>... types) {
    deployed = new DeployedCluster(OwnersMode.LEADER, types);
    nodes = deployed.three;
  }

  static RacingCluster running(WorkflowType<?, ?>... types) {
    return new RacingCluster(types).start();
  }

  /** Returns the type "w", whose steps make {@link SingleAttempts}. */
  static WorkflowType<String, String> type(WorkflowCode<String, String> code) {
    return type("w", code);
  }

  static WorkflowType<String, String> type(String name, WorkflowCode<String, String> code) {
    return SingleAttempts.of(WorkflowType.of(name, 1, String.class, String.class, code));
  }

  /** Gives a type's runs the rules of release 0.10.0. */
  static WorkflowType<String, String> storedBy010(WorkflowType<String, String> type) {
    return type.withOldRules(OldRules.NONE.inFormat(Format.TENTH));
  }

  RacingCluster start() {
    nodes.submit("w", "w", "\"\"");
    nodes.settle();
    return this;
  }

  /** Calls a side effect that adds its name to a ledger, and fails if that starts with "fail". */
  static String call(WorkflowContext context, List<String> ledger, String name) {
    return context
        .sideEffect(
            name,
            String.class,
            _ -> {
              ledger.add(name);
              if (name.startsWith("fail")) {
                throw new IllegalStateException(name);
              }
              return name;
            })
        .call();
  }

  /** Appends a request to the log without committing it. */
  @CanIgnoreReturnValue
  CompletableFuture<Answer> propose(Request.Command request) {
    return nodes.engine(nodes.leader()).requests().execute(request);
  }

  void proposeSignal(String name, String value) {
    propose(
        new Request.Signal(
            "w", deployed.nextRequestId(), name, DeployedCluster.json("'" + value + "'"), false));
  }

  void signal(String name, String value) {
    proposeSignal(name, value);
    nodes.settle();
  }

  void cancel() {
    propose(new Request.Cancel("w", deployed.nextRequestId(), "stop", false));
    nodes.settle();
  }

  /** Lets time pass and code run, without committing anything. */
  void runAhead(long ms) {
    nodes.runtime.pass(ms);
    nodes.runtime.runUntilIdle();
  }

  /** Commits and applies the log as it is now. */
  void commitOnce() {
    nodes.runLater();
    nodes.commit();
    IntStream.rangeClosed(1, 3).forEach(nodes::deliver);
  }

  RunDescription run() {
    return deployed.describe("w");
  }

  /** Lets the run finish, and checks that all replicas have followed it. */
  RunDescription finish() {
    nodes.advance(10_000);
    deployed.assertNeverBlocked();
    assertThat(nodes.digests()).containsOnly(nodes.digests().getFirst());
    return run();
  }

  void assertResult(String expected) {
    RunDescription run = finish();
    assertThat(run.result()).as("%s", run).isEqualTo("\"" + expected + "\"");
  }

  List<String> warningKinds() {
    return warnings("w").stream().map(RunWarning::kind).toList();
  }

  List<RunWarning> warnings(String id) {
    nodes.engine(1).makeDurable();
    nodes.settle();
    StateReader reader = new StateReader(new KeyLayout(TestCluster.GROUP), nodes.node(1).store);
    return reader.warnings(Objects.requireNonNull(reader.info(id)));
  }
}
