package io.raftoral.simulation.workload;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Request;
import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Rolls a new build of {@link DeployedPrograms} out and back at random, node by node, while their
 * runs are open. Once the cluster is healed, it rolls forward. Which builds the members have
 * announced is read from the log, independently of the engine. The <i>marked step</i> is the fee
 * that the new build adds behind a version marker. The invariants are:
 *
 * <ul>
 *   <li>A run that continued without the marked step never executes it.
 *   <li>A run executes the marked step only if a rollout was complete at some time during the run,
 *       and always if one was complete throughout.
 *   <li>A parent is refused its child only if all members had the old build at some time during the
 *       run.
 *   <li>No run fails, and a replica blocks only when a complete rollout is rolled back.
 * </ul>
 *
 * <p>The steps fail at times, and must keep their idempotency keys across the deployments.
 */
final class DeploymentWorkload {
  private static final String PREFIX = "deploy-";
  private static final int RUNS = 24;
  private static final double STEP_NANOS = 900_000_000;
  private static final double POLL_NANOS = 120_000_000;
  private static final double EFFECT_NANOS = 500_000_000;
  private static final double PAYMENT_NANOS = 8_000_000_000L;

  /** How long a finished rollout or rollback stays, at least. */
  private static final long HOLD_NANOS = 2_000_000_000L;

  private static final double REVERSAL_CHANCE = 0.2;
  private static final double FAIL_CHANCE = 0.4;

  /** Keeps the backoffs short. */
  private static final int MAX_FAILURES = 2;

  /** Which builds the members have announced. */
  private enum Phase {
    OLD,
    MIXED,
    NEW
  }

  private final World world;
  private final WorkflowCluster cluster;
  private final SimRandom random;
  private final KeyRules keys;

  /** The nodes whose next process has the new build. */
  private final Set<Integer> nodesWithNewBuild = new TreeSet<>();

  /** By node, whether its last announcement in the log has the new build. */
  private final Map<Long, Boolean> announcedNewBuild = new TreeMap<>();

  private final Set<Long> removedMembers = new TreeSet<>();
  private final Map<String, Run> runs = new TreeMap<>();
  private final NavigableMap<Long, Phase> phaseByIndex = new TreeMap<>(Map.of(0L, Phase.OLD));
  private Phase phase = Phase.OLD;
  private boolean hasNewestFormat;
  private boolean rollingForward = true;
  private boolean healed;

  DeploymentWorkload(World world, WorkflowCluster cluster, KeyRules keys) {
    this.keys = keys;
    this.world = world;
    this.cluster = cluster;
    random = world.random("deployments");
  }

  /** Plans the deployments and the runs, which begin once {@code allAnnounced} holds. */
  void start(long withinMs, BooleanSupplier allAnnounced) {
    if (healed) {
      return;
    }
    if (!hasNewestFormat || !allAnnounced.getAsBoolean()) {
      after(random.exponential(POLL_NANOS), () -> start(withinMs, allAnnounced));
      return;
    }
    after(HOLD_NANOS, this::step);
    for (int number = 1; number <= RUNS; number++) {
      String id = PREFIX + number;
      after(random.between(0, withinMs * 1_000_000), () -> submit(id));
    }
  }

  private void after(long nanos, Runnable action) {
    world.later(nanos, action);
  }

  private List<Integer> nodesToRestart() {
    return IntStream.rangeClosed(1, cluster.nodes())
        .filter(node -> nodesWithNewBuild.contains(node) != rollingForward)
        .boxed()
        .toList();
  }

  private void step() {
    if (healed) {
      return;
    }
    if (nodesToRestart().isEmpty()
        || !nodesWithNewBuild.isEmpty() && random.chance(REVERSAL_CHANCE)) {
      rollingForward = !rollingForward;
    }
    List<Integer> remainingNodes = nodesToRestart();
    if (!remainingNodes.isEmpty()) {
      restart(remainingNodes.get(random.nextInt(remainingNodes.size())));
    }
    after(
        random.exponential(STEP_NANOS) + (remainingNodes.size() == 1 ? HOLD_NANOS : 0), this::step);
  }

  private void restart(int node) {
    if (rollingForward) {
      nodesWithNewBuild.add(node);
    } else {
      nodesWithNewBuild.remove(node);
    }
    cluster.traceWorkflow(node, rollingForward ? "gets the new build" : "is rolled back");
    cluster.restartNode(node, random.between(1, 500));
  }

  /** Completes the rollout. */
  void heal() {
    healed = true;
    rollingForward = true;
    for (int node : nodesToRestart()) {
      after(random.between(0, 3 * cluster.electionTimeoutMs()) * 1_000_000, () -> restart(node));
    }
  }

  /** The types of a process that starts now. */
  List<WorkflowType<?, ?>> types(int node, SimRuntime runtime) {
    boolean isOld = !nodesWithNewBuild.contains(node);
    return DeployedPrograms.build(
        !isOld,
        new DeployedPrograms.Observer() {
          @Override
          public void call(EffectContext effect) throws InterruptedException, ConnectException {
            keys.check(effect, node, false);
            Run run = runs.get(effect.workflowId());
            if (run != null && effect.effect().equals(DeployedPrograms.FEE)) {
              run.onFee(node);
            }
            runtime.sleep(random.exponential(healed ? POLL_NANOS : EFFECT_NANOS));
            if (effect.attempt() <= MAX_FAILURES && random.chance(FAIL_CHANCE)) {
              throw new ConnectException("refused");
            }
          }

          @Override
          public void skippedFee(String workflowId) {
            Run run = runs.get(workflowId);
            // After a complete rollout, this may be a rolled-back shadow that has yet to read the
            // recorded marker.
            // A rollout can also complete before this node has announced its rollback.
            boolean unannouncedRollback =
                isOld && announcedNewBuild.getOrDefault((long) node, false);
            if (run != null && !run.phases.contains(Phase.NEW) && !unannouncedRollback) {
              run.skippedFee = true;
            }
          }
        });
  }

  /** The fingerprint of the code of a process that starts now. */
  int fingerprint(int node) {
    return nodesWithNewBuild.contains(node) ? 2 : 1;
  }

  /** Reads a configuration that is applied for the first time. */
  void read(Committed.Configuration entry) {
    removedMembers.addAll(announcedNewBuild.keySet());
    entry.confState().voters().forEach(removedMembers::remove);
    entry.confState().votersOutgoing().forEach(removedMembers::remove);
    entry.confState().learners().forEach(removedMembers::remove);
    updatePhase(entry.index());
  }

  /** Reads a command that is applied for the first time. */
  void read(long index, WorkflowProto.Command command) {
    hasNewestFormat |= command.getRaise().getFormat() == Format.NEWEST;
    if (command.hasAnnounce()) {
      announcedNewBuild.put(
          command.getAnnounce().getNode(),
          command.getAnnounce().getTypesList().stream()
              .anyMatch(
                  type -> type.getType().equals(DeployedPrograms.ORDER) && type.getVersion() == 2));
      updatePhase(index);
    }
  }

  private void updatePhase(long index) {
    List<Boolean> builds =
        announcedNewBuild.keySet().stream()
            .filter(node -> !removedMembers.contains(node))
            .map(announcedNewBuild::get)
            .toList();
    phase = !builds.contains(true) ? Phase.OLD : builds.contains(false) ? Phase.MIXED : Phase.NEW;
    phaseByIndex.put(index, phase);
    runs.values().forEach(run -> run.phases.add(phase));
  }

  /**
   * Whether a replica is expected to block: its run used the new build, and the node was rolled
   * back.
   */
  boolean mayBlock(String workflowId, String problem) {
    Run run = runs.get(workflowId.replace("/child", ""));
    return run != null
        && (problem.contains("no longer calls changed(") && run.phases.contains(Phase.NEW)
            || problem.contains("is not registered on node") && run.mayUseNewTypes());
  }

  /** Which run has not ended; null if all have. */
  @Nullable String waitsFor() {
    return runs.values().stream()
        .filter(run -> !run.ended && !(run.awaitsChildType() && isRolloutStuck()))
        .map(run -> run.id + " has not ended")
        .findFirst()
        .orElse(null);
  }

  /** A lost member with the old build delays the rollout until an operator removes it. */
  private boolean isRolloutStuck() {
    return phase == Phase.MIXED
        && announcedNewBuild.entrySet().stream()
            .anyMatch(member ->
                !member.getValue()
                    && !removedMembers.contains(member.getKey())
                    && cluster.isRetired(member.getKey().intValue()));
  }

  private void submit(String id) {
    if (!healed) {
      Run run = new Run(id);
      runs.put(id, run);
      run.poll();
    }
  }

  /** A run and its client, which repeats each request on random nodes until the run has ended. */
  private final class Run {
    private final String id;
    private final boolean isParent = random.chance(0.25);
    private final boolean wantsSecondVersion = !isParent && random.chance(0.3);
    private final String steps = random.pick("", "c", "c", "s", "cs");
    private final long paymentNanos = world.nowNanos() + random.exponential(PAYMENT_NANOS);

    /** The phases that the log has had since the run was submitted. */
    private final Set<Phase> phases = new TreeSet<>(Set.of(phase));

    private boolean skippedFee;
    private boolean started;
    private boolean hasSteps;

    /** A node validates a start against its applied state, which may lag behind a rollback. */
    private boolean sentToNodeThatSawNew;

    private boolean ended;

    Run(String id) {
      this.id = id;
    }

    boolean mayUseNewTypes() {
      return phases.contains(Phase.NEW) || wantsSecondVersion && sentToNodeThatSawNew;
    }

    boolean awaitsChildType() {
      return isParent && started && !hasSteps;
    }

    void poll() {
      if (!ended) {
        cluster.onAnyNode(random, this::advance);
        after(random.exponential(POLL_NANOS), this::poll);
      }
    }

    private void advance(WorkflowEngine engine) {
      RunDescription run = engine.views().describe(id);
      started |= run != null;
      hasSteps |= run != null && !run.journal().isEmpty();
      byte[] json = ("\"" + steps + "\"").getBytes(StandardCharsets.UTF_8);
      if (run == null) {
        sentToNodeThatSawNew |=
            phaseByIndex.headMap(engine.status().appliedIndex(), true).sequencedValues().getLast()
                == Phase.NEW;
        String type = isParent ? DeployedPrograms.PARENT : DeployedPrograms.ORDER;
        var _ =
            engine
                .requests()
                .execute(
                    new Request.Start(
                        type, wantsSecondVersion && phase != Phase.OLD ? 2 : 1, id, json));
      } else if (run.summary().status().ended()) {
        ended = true;
        checkEnd(run);
      } else if (!isParent && (healed || world.nowNanos() > paymentNanos)) {
        var _ =
            engine
                .requests()
                .execute(new Request.Signal(id, "payment", DeployedPrograms.PAID, json, false));
      }
    }

    void onFee(int node) {
      // Every build that has version 2 has its marker.
      if (skippedFee || !mayUseNewTypes()) {
        violated(
            node,
            "to keep the old path",
            "it executes the marked step" + (skippedFee ? " that it had skipped" : ""));
      }
    }

    private void checkEnd(RunDescription run) {
      String result = run.journal().getLast().value().replace("\"", "");
      cluster.traceWorkflow(
          0,
          id
              + " ends in version "
              + run.summary().version()
              + " with "
              + result
              + " after "
              + phases);
      if (run.summary().status() != RunStatus.COMPLETED) {
        violated(0, "to complete", run.summary().status() + ": " + result);
      } else if (result.equals(DeployedPrograms.REFUSED) && !phases.contains(Phase.OLD)) {
        violated(0, "to wait for the type of its child", "the child was refused");
      } else if (result.equals(DeployedPrograms.NO_FEE) && phases.equals(Set.of(Phase.NEW))) {
        violated(0, "to take the new path", "it took the old one");
      } else if (run.summary().version() == 2 && !mayUseNewTypes()) {
        violated(0, "to fall back to version 1", "it has version 2");
      }
    }

    private void violated(int node, String expected, String actual) {
      cluster.violated(
          Invariant.DEPLOYMENTS,
          node,
          id + ", which saw the builds " + phases + ", " + expected,
          actual);
    }
  }
}
