package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.RacingCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.state.codec.CommandCodec;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A step uses timers, permits, the timer thread and memory only while it needs them. */
class StepResourcesTest {
  private final List<String> ledger = new ArrayList<>();

  private Effect<String> step(WorkflowContext context) {
    return context.sideEffect(
        "step",
        String.class,
        _ -> {
          ledger.add("step");
          return "done";
        });
  }

  @Test
  void aFinishedStepLeavesNoTimer() {
    Duration hour = Duration.ofHours(1);
    RacingCluster run =
        RacingCluster.running(
            RacingCluster.type((context, _) -> {
              for (int i = 0; i < 200; i++) {
                step(context).withHeartbeatTimeout(hour).withTimeout(hour).call();
              }
              return "done";
            }));

    run.assertResult("done");
    assertThat(run.nodes.runtime.alarms()).isLessThan(100);
  }

  @Test
  void theHeartbeatTimeoutExcludesTheWaitForALease() {
    RacingCluster run = startWithoutLease(step -> step.withHeartbeatTimeout(SECOND));

    run.nodes.node(1).group.lease(null);

    run.assertResult("done");
  }

  @Test
  void aStepThatIsCancelledBeforeItsBodyReleasesItsPermit() {
    RacingCluster run = startWithoutLease(step -> step.withLimit("bank"));

    run.cancel();
    run.nodes.node(1).group.lease(null);

    assertThat(run.finish().summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(ledger).isEmpty();
    run.deployed.start("next", "''");
    assertThat(ledger).containsExactly("step");
  }

  private RacingCluster startWithoutLease(UnaryOperator<Effect<String>> options) {
    RacingCluster run =
        new RacingCluster(RacingCluster.type((context, _) -> options.apply(step(context)).call()));
    run.deployed.execute(new Request.PutQueue("bank", QueueLimits.atMost(1), false, "put"));
    run.nodes.node(1).group.lease(Long.MIN_VALUE);
    run.start().nodes.advance(2_000);
    assertThat(ledger).isEmpty();
    return run;
  }

  /** Timers run on the test's thread, and would all wait for a slow codec. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void noTimerCallsTheCodec(boolean codecFails) {
    Thread timerThread = Thread.currentThread();
    List<Thread> callers = new ArrayList<>();
    AtomicBoolean down = new AtomicBoolean();
    ValueCodec cipher = AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[32]));
    ValueCodec codec =
        new ValueCodec() {
          @Override
          public Encoded encode(byte[] value) {
            callers.add(Thread.currentThread());
            return cipher.encode(value);
          }

          @Override
          public byte[] decode(Encoded value) {
            callers.add(Thread.currentThread());
            if (down.get()) {
              throw new IllegalStateException("the key service is down");
            }
            return cipher.decode(value);
          }
        };
    List<SteppedRuntime> runtime = new ArrayList<>();
    TestCluster nodes =
        start(
            config -> config.withEnvelopes(Envelopes.of(codec)),
            (context, _) -> {
              context.sleep(SECOND);
              step(context).call();
              return codecFails
                  ? context.receive("never", String.class)
                  : context
                      .<String>sideEffect(
                          "stuck",
                          String.class,
                          _ -> {
                            while (true) {
                              runtime.getFirst().park();
                            }
                          })
                      .withTimeout(SECOND)
                      .call();
            });
    runtime.add(nodes.runtime);
    callers.clear();

    down.set(codecFails);
    nodes.advance(12_000);
    down.set(false);
    nodes.advance(6_000);

    assertThat(callers).isNotEmpty().doesNotContain(timerThread);
    assertThat(nodes.node(2).blocked).hasSize(codecFails ? 1 : 0);
    assertThat(nodes.describe(2, "w").problem()).isNull();
    assertThat(nodes.describe(2, "w").summary().status())
        .isEqualTo(codecFails ? RunStatus.RUNNING : RunStatus.FAILED);
  }

  @Test
  void aPagingLoopThatOutgrowsTheBudgetIsNotReplayedForEachPage() {
    TestCluster nodes =
        start(
            config -> config.withLimits(config.limits().withMaxRunMemoryBytes(400_000)),
            (context, _) -> {
              for (int page = 0; page < 30; page++) {
                context.sideEffect("page", String.class, _ -> "x".repeat(20_000)).call();
                context.sleep(Duration.ofMillis(200));
              }
              return context.receive("never", String.class);
            });

    nodes.advance(5_900);
    assertThat(nodes.engine(1).status().memory().evictions()).isZero();
    assertThat(nodes.engine(1).status().memory().usedBytes()).isGreaterThan(1_000_000);

    nodes.advance(30_000);
    assertThat(nodes.engine(1).status().memory().loadedRuns()).isZero();
  }

  /** The engine cannot see that the loop has dropped its pages, and the budget bounds the heap. */
  @Test
  void aPagingLoopThatOutgrowsTheBudgetIsReportedAndYieldsToAWaitingRun() {
    TestCluster nodes =
        start(
            config -> config.withLimits(config.limits().withMaxRunMemoryBytes(400_000)),
            (context, input) -> {
              for (int page = 0; input.isEmpty() && page < 30; page++) {
                context
                    .sideEffect(
                        "page",
                        String.class,
                        _ -> {
                          ledger.add("page");
                          return "x".repeat(20_000);
                        })
                    .call();
                context.sleep(Duration.ofMillis(200));
              }
              return "done";
            });
    nodes.advance(4_000);

    assertThat(nodes.engine(1).healthChecks().problems())
        .anyMatch(problem -> problem.message().contains("workflow \"w\" is charged"));
    nodes.submit("w", "small", "\"small\"");
    nodes.advance(500);
    assertThat(nodes.describe(1, "small").result()).isEqualTo("\"done\"");

    nodes.advance(5_000);
    assertThat(nodes.describe(1, "w").result()).isEqualTo("\"done\"");
    assertThat(nodes.engine(1).status().memory().evictions()).isOne();
    assertThat(ledger).hasSize(30);
  }

  @Test
  void aChildIsNotEvictedDuringAStepWhileItsHandlerAwaitsAnOverdueStoredParent() {
    List<World> world = new ArrayList<>();
    EffectBody<String> slow =
        call -> {
          world.getFirst().call(call);
          return "";
        };
    var child =
        RacingCluster.type(
            "child",
            (context, _) -> {
              context.onSignal(
                  "forward", String.class, value -> context.signal("w", "note", value));
              context.sideEffect("page", String.class, _ -> "x".repeat(300_000)).call();
              return context.sideEffect("ship", String.class, slow).call();
            });
    var parent =
        RacingCluster.type((context, _) -> {
          context.startChild(child, "c", "");
          return context
              .sideEffect("charge", String.class, slow)
              .withTimeout(Duration.ofHours(1))
              .withFinishOnCancel()
              .call();
        });
    TestCluster nodes =
        TestCluster.unopened(
            1,
            config -> config.withLimits(config.limits().withMaxRunMemoryBytes(400_000)),
            RacingCluster.storedBy010(parent),
            child);
    nodes.open().elect(1);
    nodes.settle();
    nodes.announceAll();
    nodes.advance(3_000);
    world.add(nodes.world);
    nodes.world.block();
    var requests = nodes.engine(1).requests();
    var _ = requests.execute(new Request.Start("w", 0, "w", DeployedCluster.json("''"), 1_000));
    nodes.advance(2_000);
    nodes.submit("child", "queued", "\"\"");

    var _ =
        requests.execute(
            new Request.Signal("c", "r", "forward", DeployedCluster.json("''"), false));
    nodes.advance(2_000);

    assertThat(nodes.world.interruptions()).isZero();
    assertThat(nodes.world.calls("ship")).hasSize(1);
    assertThat(nodes.engine(1).status().memory().queuedRuns()).isOne();
  }

  @Test
  void anUnreadableSignalBlocksTheRunOnlyAfterItsAtMostOnceStep() {
    List<World> world = new ArrayList<>();
    var first = RacingCluster.type((context, _) -> chargeWithHandler(context, String.class, world));
    var incompatible =
        RacingCluster.type((context, _) -> chargeWithHandler(context, Integer.class, world));
    RacingCluster run = RacingCluster.running(first);
    world.add(run.nodes.world);
    run.nodes.world.block();
    run.deployed.deploy(incompatible);
    run.signal("go", "");

    // As validated by a node that still had the first build.
    Command note =
        new Command.Signal(
            run.nodes.runtime.nowMs(),
            "w",
            "note",
            "note",
            DeployedCluster.json("'text'"),
            false,
            0,
            false,
            "",
            true);
    run.nodes.append(run.nodes.leader(), CommandCodec.encode(note), ProposalListener.IGNORE);
    run.nodes.advance(1_000);
    run.nodes.world.unblock();
    run.nodes.advance(1_000);

    assertThat(run.run().problem()).contains("the pending signal note");
    run.deployed.deploy(first);
    assertThat(run.run().result()).isEqualTo("\"receipt\"");
  }

  private static <T> String chargeWithHandler(
      WorkflowContext context, Class<T> noteType, List<World> world) {
    context.onSignal("note", noteType, _ -> {});
    context.receive("go", String.class);
    return context
        .sideEffect(
            "charge",
            String.class,
            effect -> {
              world.getFirst().call(effect);
              return "receipt";
            })
        .withDelivery(Delivery.AT_MOST_ONCE)
        .call();
  }

  private static TestCluster start(
      UnaryOperator<EngineConfig> config, WorkflowCode<String, String> code) {
    TestCluster nodes = TestCluster.of(2, config, RacingCluster.type(code));
    nodes.elect(1);
    nodes.settle();
    nodes.announceAll();
    nodes.advance(3_000);
    nodes.submit("w", "w", "\"\"");
    nodes.settle();
    return nodes;
  }
}
