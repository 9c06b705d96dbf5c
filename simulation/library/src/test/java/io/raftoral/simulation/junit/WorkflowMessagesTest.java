package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Signal;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Workflows that start, signal and cancel other workflows. */
class WorkflowMessagesTest {
  @DistributedWorkflow
  static class Tree {
    record Node(int depth) {}

    public int run(Node node) {
      if (node.depth() == 0) {
        return 1;
      }
      Node below = new Node(node.depth() - 1);
      ChildWorkflow<Integer> left = Workflow.startChild(Tree::run, Workflow.id() + "l", below);
      return 1 + Helper.startRight(this, below).result() + left.result();
    }

    String rightId() {
      return Workflow.id() + "r";
    }
  }

  /**
   * A helper that receives the workflow object, so its bytecode is rewritten (woven) along with the
   * workflow class.
   */
  static final class Helper {
    private Helper() {}

    static ChildWorkflow<Integer> startRight(Tree parent, Tree.Node below) {
      return Workflow.startChild(
          (Tree tree, Tree.Node node) -> tree.run(node), parent.rightId(), below);
    }
  }

  @DistributedWorkflow
  static class Player {
    @Replicated String received = "";

    public String run(String parent) {
      if (!parent.isEmpty()) {
        Workflow.await(() -> received.length() >= 3);
        Workflow.find(Player.class, parent).signal(Player::hit, received, 2);
        return received;
      }
      ChildWorkflow<String> child = Workflow.startChild(Player::run, "child", Workflow.id());
      child.signal("add", "a");
      Workflow.find(Player.class, child.id()).signal(Player::add, "b");
      Workflow.find(Player.class, child.id()).signal(Player::stop);
      return child.result() + " " + received;
    }

    @Signal
    public void add(String text) {
      received += text;
    }

    @Signal
    public void hit(String text, int times) {
      received += text.repeat(times);
    }

    @Signal
    public void stop() {
      received += ".";
    }
  }

  private WorkflowCode<String, String> code = (_, input) -> input;
  private final WorkflowType<String, String> sender =
      WorkflowType.of(
          "sender",
          1,
          String.class,
          String.class,
          (context, input) -> {
            try {
              return code.run(context, input);
            } catch (RefusedException refused) {
              return refused.code().name();
            }
          });

  /** Continues as new after each signal, until it receives a full stop. */
  private final WorkflowType<String, String> collector =
      WorkflowType.of(
          "collector",
          1,
          String.class,
          String.class,
          (context, seen) -> {
            String next = context.receive("add", String.class);
            return next.equals(".") ? seen : context.continueAsNew(seen + next);
          });

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(Tree.class)
          .register(Player.class)
          .register(sender, collector)
          .valueCodec(AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[32])))
          .build();

  private String run(WorkflowCode<String, String> senderCode) {
    code = senderCode;
    return cluster.start(sender, "sender", "").result();
  }

  @Test
  void workflowStartsChildrenOfItsOwnClassWithACrashAtEveryStep() {
    cluster
        .everyStepOf(Tree::run, "t", new Tree.Node(1))
        .withCheck(run -> assertThat(run.result()).isEqualTo("3"))
        .survives(Disaster.LEADER_CRASH);
  }

  /** A leader crash, and the other faults with {@code -Dall}. */
  static Stream<Disaster> disasters() {
    return Stream.of(Disaster.values()).limit(Integer.getInteger("raftoral.disasters", 1));
  }

  @ParameterizedTest
  @MethodSource("disasters")
  @Tag("long")
  void signalsArriveOnceAndInOrderWithACrashAtEveryStep(Disaster disaster) {
    cluster
        .everyStepOf(Player::run, "parent", "")
        .withCheck(run -> assertThat(run.result()).isEqualTo("\"ab. ab.ab.\""))
        .survives(disaster);
  }

  @Test
  void workflowCancelsAnUnrelatedRunWithACrashAtEveryStep() {
    code =
        (context, _) -> {
          context.sleep(Duration.ofMinutes(1));
          context.cancel("other", "superseded");
          context.sleep(Duration.ofMinutes(1));
          return "done";
        };
    cluster
        .everyStepOf(sender, "sender", "")
        .withRequests(client -> client.start(collector, "other", ""))
        .withCheck(_ -> {
          assertThat(cluster.describe("other").summary().status()).isEqualTo(RunStatus.CANCELLED);
          assertThat(cluster.describe("other").failureMessage()).isEqualTo("superseded");
        })
        .survives(Disaster.LEADER_CRASH);
  }

  @Test
  void signalsFollowATargetThatContinuesAsNew() {
    SimulatedRun<String> target = cluster.start(collector, "other", "");
    run((context, _) -> {
      List.of("a", "b", "c", ".").forEach(text -> context.signal("other", "add", text));
      return "";
    });
    assertThat(target.result()).isEqualTo("abc");
    assertThat(
            cluster
                .client()
                .history("sender")
                .map(entry -> entry.kind() + " " + entry.name() + " " + entry.value()))
        .startsWith("signal-sent other add \"a\"");
  }

  @Test
  void handlerSignalsItsOwnRun() {
    assertThat(
            run((context, _) -> {
              context.onSignal(
                  "first",
                  String.class,
                  (String text) -> context.signal("sender", "second", text + "!"));
              context.signal("sender", "first", "hello");
              return context.receive("second", String.class);
            }))
        .isEqualTo("hello!");
  }

  @Test
  void restartDoesNotResendSignalsThatItKeeps() {
    SimulatedRun<String> target = cluster.start(collector, "other", "");
    run((context, _) -> {
      context.signal("other", "add", "a");
      context.signal("other", "add", "b");
      return "";
    });
    cluster.client().restart("sender", 1);
    cluster.advance(Duration.ofSeconds(5));
    target.signal("add", ".");
    assertThat(target.result()).isEqualTo("abb");
  }

  @Test
  void signalToAnUnknownWorkflowThrows() {
    assertThat(
            run((context, _) -> {
              context.signal("typo", "add", "a");
              return "sent";
            }))
        .isEqualTo("UNKNOWN_WORKFLOW");
  }

  @Test
  void signalToAFinishedRunThrows() {
    assertThat(
            run((context, _) -> {
              ChildWorkflow<String> child = context.startChild(collector, "child", "");
              child.signal("add", ".");
              child.signal("add", child.result());
              return "sent";
            }))
        .isEqualTo("RUN_ENDED");
  }

  @Test
  void valueThatTheTargetCannotReadThrows() {
    var _ = cluster.start(Player::run, "other", "nobody");
    assertThat(
            run((context, _) -> {
              context.signal("other", "add", List.of(1));
              return "sent";
            }))
        .isEqualTo("BAD_REQUEST");
  }

  @Test
  void childHandleDoesNotCancelAnUnrelatedRunWithTheSameId() {
    SimulatedRun<String> other = cluster.start(collector, "other", "");
    assertThat(
            run((context, _) -> {
              context.startChild(collector, "other", "").cancel("stop");
              return "sent";
            }))
        .isEqualTo("ID_IN_USE");
    other.signal("add", ".");
    assertThat(other.result()).isEmpty();
  }
}
