package io.raftoral.workflow.internal.engine.owners;

import io.raftoral.proto.Roster;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.proto.v1.ClientProto.Ejection;
import io.raftoral.proto.v1.ClientProto.Ejection.State;
import io.raftoral.proto.v1.ClientProto.HealthReport;
import io.raftoral.raft.RoleName;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.message.Message;
import io.raftoral.workflow.ImpairedNode;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Holder;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * This node's view of the members that are slow, failing or drained (decision 0104). Five times per
 * second, it passes the reports of {@link HealthProbes} to {@link Outliers} and {@link
 * EjectionPolicy}, and publishes the result. Any thread may read it, without blocking.
 */
public final class SlowNodes {
  /** The values of {@link ImpairedNode#cause()}. */
  public static final List<String> CAUSES =
      List.of(Outliers.DISK, Outliers.LATENCY, Outliers.EFFECTS, Outliers.REPLICATION, "operator");

  private static final Logger LOG = QueuedLog.of(SlowNodes.class);
  private static final long MIN_INTERVAL_MS = 150;
  private static final long JITTER_MS = 100;
  private static final long NOT_SERVING_MS = 250;

  /** A node that is cut off or stalled for this long relays its clients' requests. */
  private static final long RELAY_AFTER_MS = 1_000;

  private final EngineRuntime timers;
  private final Group group;
  private final Holder self;
  private final Ownership.Policy policy;

  // Confined to the timer.
  private final HealthProbes probes;
  private final Outliers outliers = new Outliers();
  private final EjectionPolicy ejections = new EjectionPolicy(outliers);

  /** From the driver, because a stalled apply thread would report an old leader forever. */
  private volatile @Nullable Status raft;

  private volatile Set<Long> drained = Set.of();
  private volatile @Nullable HealthReport ownReport;
  private volatile Ejection ejection = Ejection.getDefaultInstance();
  private volatile Set<Holder> healthy = Set.of();
  private volatile List<ImpairedNode> impaired = List.of();
  private volatile long successor = Message.NOBODY;
  private volatile long relay = Message.NOBODY;
  private volatile @Nullable String notServing;
  private volatile boolean stopped;

  SlowNodes(
      EngineRuntime timers,
      Group group,
      Holder self,
      Ownership.Policy policy,
      HealthProbes probes) {
    this.timers = timers;
    this.group = group;
    this.self = self;
    this.policy = policy;
    this.probes = probes;
  }

  /** Starts probing. {@code afterSample} must not block or take a run's lock. */
  public void start(Runnable afterSample) {
    // Without jitter, probes could keep missing the pauses of a throttled process.
    timers.schedulePoll(
        MIN_INTERVAL_MS + Math.floorMod(timers.randomLong(), JITTER_MS),
        () -> {
          if (!stopped) {
            start(afterSample);
            group.status(status -> raft = status);
            Status status = raft;
            if (status != null && !policy.awaitsUpgrade() && !policy.isStandby()) {
              sample(status);
              afterSample.run();
            }
          }
        });
  }

  void stop() {
    stopped = true;
  }

  private void sample(Status status) {
    List<Long> voters = status.confState().voters();
    List<Long> members =
        Stream.concat(voters.stream(), status.confState().learners().stream())
            .filter(policy::isMember)
            .toList();
    List<Long> peers =
        members.stream()
            .filter(node -> node != self.node() && policy.isMember(self.node()))
            .toList();
    Map<Long, HealthReport> reports = probes.exchange(peers, status.leader());
    outliers.add(reports, voters);
    boolean enabled = policy.avoidsSlowNodes();
    Ejection decision =
        ejections.update(
            new EjectionPolicy.View(probes.nowMs(), reports, voters, drained, enabled),
            status.role() == RoleName.LEADER ? status.term() : Ownership.NO_TERM);
    if (enabled
        && decision.getState() == State.STATE_NONE
        && ejection.getState() != State.STATE_NONE) {
      LOG.info(
          "Node {} is no longer set aside: {}",
          policy.displayName(decision.getHolder().getNode()),
          decision.getMessage());
    }
    ejection = enabled ? decision : Ejection.getDefaultInstance();
    HealthReport own = Objects.requireNonNull(reports.get(self.node()));
    ownReport = own.toBuilder().setEjection(decision).build();
    healthy =
        reports.values().stream()
            .map(SlowNodes::holder)
            .filter(each -> outliers.isHealthy(each.node()))
            .collect(Collectors.toUnmodifiableSet());
    publishPeers(own, reports, voters);
    publishImpaired(members);
  }

  /** Publishes the peers that could lead, or serve this node's clients, in its place. */
  private void publishPeers(HealthReport own, Map<Long, HealthReport> reports, List<Long> voters) {
    List<Holder> upToDate =
        reports.values().stream()
            .filter(each ->
                each.getLeader() != Message.NOBODY && each.getApplyLagMs() < RELAY_AFTER_MS / 2)
            .map(SlowNodes::holder)
            .filter(each -> !each.equals(self))
            .sorted(Comparator.comparing(each -> outliers.finding(each.node()) != null))
            .toList();
    successor =
        upToDate.stream()
            .filter(each -> voters.contains(each.node()) && isEligibleOwner(each))
            .mapToLong(Holder::node)
            .findFirst()
            .orElse(Message.NOBODY);
    boolean outOfDate = Math.max(own.getCutOffMs(), own.getStalledMs()) >= RELAY_AFTER_MS;
    relay = outOfDate && !upToDate.isEmpty() ? upToDate.getFirst().node() : Message.NOBODY;
    if (!policy.avoidsSlowNodes()) {
      notServing = null;
    } else if (own.getCutOffMs() >= Outliers.OUT_OF_DATE_MS) {
      notServing = "it is cut off from the leader: send requests to another node";
    } else {
      boolean tooSlow =
          isEjected(self)
              && !upToDate.isEmpty()
              && outliers.timeMs(self.node())
                  > (notServing == null ? NOT_SERVING_MS : Outliers.MIN_SLOW_MS);
      notServing =
          tooSlow ? "it is too slow to serve its callers: send requests to another node" : null;
    }
  }

  private void publishImpaired(List<Long> members) {
    List<ImpairedNode> before = impaired;
    List<ImpairedNode> now = members.stream().map(this::describe).filter(Objects::nonNull).toList();
    impaired = now;
    for (ImpairedNode node : now) {
      if (before.stream()
          .noneMatch(old ->
              old.node().equals(node.node())
                  && old.state().equals(node.state())
                  && old.cause().equals(node.cause()))) {
        LOG.warn("Node {}: {}", node.node(), node.message());
      }
    }
    for (ImpairedNode old : before) {
      if (now.stream().noneMatch(node -> node.node().equals(old.node()))) {
        LOG.info(
            "Node {} is no longer {}",
            old.node(),
            old.state().equals("drained") ? "drained" : "reported as impaired");
      }
    }
  }

  private @Nullable ImpairedNode describe(long node) {
    String name = policy.displayName(node);
    if (drained.contains(node)) {
      return new ImpairedNode(
          name,
          "drained",
          "operator",
          "drained by an operator: undo that with raftoral cluster undrain " + name);
    }
    Outliers.Finding finding = outliers.finding(node);
    return switch (ejection.getHolder().getNode() == node
        ? ejection.getState()
        : State.STATE_NONE) {
      case STATE_ASIDE ->
          new ImpairedNode(
              name,
              "aside",
              ejection.getCause(),
              "set aside because "
                  + ejection.getMessage()
                  + ". It returns after "
                  + ejection.getRecoveryMs() / 1_000
                  + " s without the problem");
      case STATE_PROBATION ->
          new ImpairedNode(
              name,
              "probation",
              ejection.getCause(),
              "on probation: a small share of the workflows tests whether its side effects succeed again");
      case STATE_NONE, UNRECOGNIZED ->
          finding == null
              ? null
              : new ImpairedNode(name, "suspect", finding.cause(), finding.message());
    };
  }

  private static Holder holder(HealthReport report) {
    return Holder.decode(report.getHolder());
  }

  Answer respondToProbe(long sender) {
    if (!policy.isMember(sender)) {
      // With a report, the sender would take itself for cut off, and relay its clients' requests
      // here.
      return new Answer.Refused(Answer.Refusal.UNAVAILABLE, "node " + sender + " is not a member");
    }
    HealthReport report = ownReport;
    return report == null
        ? new Answer.Refused(Answer.Refusal.UNAVAILABLE, "this node has no measurements yet")
        : new Answer.Probed(report);
  }

  /** Learns from the applied roster which members are drained. */
  public void setRoster(Roster roster) {
    drained =
        roster.members().stream()
            .filter(Roster.Node::drained)
            .map(Roster.Node::id)
            .collect(Collectors.toUnmodifiableSet());
  }

  private boolean isEjected(Holder process) {
    Ejection now = ejection;
    return now.getState() != State.STATE_NONE && Holder.decode(now.getHolder()).equals(process);
  }

  /** Whether a process should own slots only if no other one can. */
  boolean isAvoided(Holder process) {
    return drained.contains(process.node()) || isEjected(process);
  }

  /** Returns the process that is tested with a few slots, or {@link Holder#NOBODY}. */
  Holder onProbation() {
    Ejection now = ejection;
    return now.getState() == State.STATE_PROBATION ? Holder.decode(now.getHolder()) : Holder.NOBODY;
  }

  boolean isEligibleOwner(Holder process) {
    return healthy.contains(process) && !isAvoided(process);
  }

  /** Whether a node should lead only if no other one can. Failing effects do not harm a leader. */
  public boolean isAvoidedAsLeader(long node) {
    Ejection now = ejection;
    return drained.contains(node)
        || now.getState() == State.STATE_ASIDE
            && now.getHolder().getNode() == node
            && !now.getCause().equals(Outliers.EFFECTS);
  }

  /** Whether an operator has drained this node. */
  public boolean isDrained() {
    return drained.contains(self.node());
  }

  /** Returns another voter that is fit to lead, or {@link Message#NOBODY}. */
  public long successor() {
    return successor;
  }

  /**
   * Returns an up-to-date peer if this node is cut off or stalled, or else {@link Message#NOBODY}.
   */
  public long relay() {
    return relay;
  }

  public boolean isAvoidanceEnabled() {
    return policy.avoidsSlowNodes();
  }

  public List<ImpairedNode> impaired() {
    return impaired;
  }

  /** Returns how this node is impaired; null if it is not. */
  public @Nullable ImpairedNode ownImpairment() {
    String name = policy.displayName(self.node());
    return impaired.stream().filter(each -> each.node().equals(name)).findFirst().orElse(null);
  }

  /** Describes the health problem {@code slow-node}; null if this node does not have it. */
  public @Nullable String slowProblem() {
    ImpairedNode own = ownImpairment();
    return own == null || !policy.avoidsSlowNodes() || own.state().equals("drained")
        ? null
        : own.message();
  }

  /** Describes the health problem {@code not-serving}; null if this node does not have it. */
  public @Nullable String notServingProblem() {
    return notServing;
  }
}
