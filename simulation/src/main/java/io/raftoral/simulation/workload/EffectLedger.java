package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.Verified;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Simulates the external service that side effects call. It records the start and end of every
 * effect, and checks them against the nodes' disks and elections, independently of what engines
 * report.
 */
final class EffectLedger {
  /**
   * A position in a run's journal.
   *
   * @param branch its label, empty for the main one
   */
  record Place(String branch, long position) {}

  /**
   * One execution of a side effect.
   *
   * @param shown the effect's input: a hash of all values that its workflow had observed
   * @param known the last position of its run that any node had applied at its start; 0 if leases
   *     cannot be trusted
   */
  record Call(
      EffectContext context,
      int node,
      long run,
      Place place,
      long shown,
      long beganNanos,
      long known) {
    @Override
    public String toString() {
      return "effect "
          + context.effect()
          + " of "
          + context.workflowId()
          + ", run "
          + run
          + " position "
          + place.branch()
          + place.position()
          + ", on node "
          + node
          + " for term "
          + context.fencingToken()
          + " since "
          + beganNanos / 1_000_000
          + " ms";
    }
  }

  /**
   * How long a resumed process may take to notice that its lease is over, and to interrupt its
   * effects.
   */
  private static final long RESUME_TOLERANCE_NANOS = 200_000_000;

  /** The maximum time from an effect's getting its fencing token until it calls the service. */
  private static final long TOKEN_NANOS = 100_000_000;

  /** How long a thread that was interrupted may take to notice. */
  private static final long INTERRUPT_LATENCY_NANOS = 1_000_000;

  /**
   * A workflow's calls to the service.
   *
   * @param calls in order
   * @param answers what they returned, as {@code run/place/value}
   */
  record Seen(
      List<Call> calls,
      Set<String> answers,
      Map<Long, Set<Long>> zeroTimers,
      Map<Long, Map<Long, Long>> postponements) {
    Seen(Map<Long, Set<Long>> zeroTimers) {
      this(zeroTimers, Map.of());
    }

    Seen(Map<Long, Set<Long>> zeroTimers, Map<Long, Map<Long, Long>> postponements) {
      this(new ArrayList<>(), new HashSet<>(), zeroTimers, postponements);
    }

    /** Whether the service has returned {@code value} to the effect that began at {@code place}. */
    boolean answered(long run, Place place, String value) {
      return answers.contains(answer(run, place, value));
    }

    private static String answer(long run, Place place, Object value) {
      return run + "/" + place.branch() + place.position() + "/" + value;
    }
  }

  private final World world;
  private final WorkflowCluster cluster;
  private final JournalChecks journals;
  private final boolean leasesHold;
  private final Set<Call> running = new LinkedHashSet<>();

  /** When calls returned or were interrupted. */
  private final Map<Call, Long> endedNanos = new HashMap<>();

  private final Set<String> atMostOnceKeys = new HashSet<>();
  private final Map<String, Seen> byWorkflow = new HashMap<>();

  /**
   * The keys of effects that the service rejects, because {@link #verifyOutcome} has reported that
   * they did not happen.
   */
  private final Set<String> ruledOut = new HashSet<>();

  /** The highest progress that each multi-step effect has reported, by operation key. */
  private final Map<String, Long> reportedProgress = new HashMap<>();

  /** The highest progress from which an attempt has resumed, by operation key. */
  private final Map<String, Long> resumedProgress = new HashMap<>();

  private final Set<Long> values = new HashSet<>();

  /** What at-most-once effects have returned, by their keys. */
  private final Map<String, Long> outcomes = new HashMap<>();

  /** The prefix of each run's effect keys. */
  private final Map<Long, String> prefixes = new HashMap<>();

  private final Set<String> clusters = new HashSet<>();

  /** Effects that have begun, by their operation keys. */
  private final Map<String, Call> operations = new HashMap<>();

  private final Set<Long> transferredTerms = new HashSet<>();
  private final OwnerHistory owners;

  /** By node and time: the applied version of the owner table. */
  private final Map<Integer, TreeMap<Long, Long>> versions = new HashMap<>();

  /** The newest fencing token of each workflow. Without an owner table, all share the empty key. */
  private final Map<String, Long> newestTokens = new HashMap<>();

  /** The newest run of workflows that a client knows to be terminated. */
  private final Map<String, Long> terminatedRuns = new HashMap<>();

  /** Checks the concurrency of the effects of queued workflows. */
  private final ServiceLoad service;

  private long newestValue;
  private long calls;
  private long interruptedCalls;

  /**
   * Creates an empty ledger.
   *
   * @param leasesHold whether clock drift is within the tolerance of leases
   */
  EffectLedger(
      World world,
      WorkflowCluster cluster,
      JournalChecks journals,
      OwnerHistory owners,
      boolean leasesHold) {
    this.owners = owners;
    this.world = world;
    this.cluster = cluster;
    this.journals = journals;
    this.leasesHold = leasesHold;
    this.service = new ServiceLoad(cluster::violated);
  }

  /** Returns a unique value. */
  long fresh() {
    return ++newestValue;
  }

  /** Whether clock drift is within the tolerance of leases. */
  boolean trustsLeases() {
    return leasesHold;
  }

  /** Sets the limits for the effects of queued workflows. */
  void limits(QueueLimits limits) {
    service.limits(limits);
  }

  /** Returns the number of running effects of queued workflows on a node. */
  long limitedOn(int node) {
    return running.stream()
        .filter(call -> call.node() == node && QueuedWork.isQueued(call.context().workflowId()))
        .count();
  }

  /** How many effects have begun. */
  long calls() {
    return calls;
  }

  /** Returns the number of effects that were interrupted by a crash or a loss of ownership. */
  long cut() {
    return interruptedCalls;
  }

  /** Returns a workflow's calls to the service. */
  Seen seen(String workflowId) {
    return byWorkflow.computeIfAbsent(
        workflowId, _ -> new Seen(journals.zeroTimers(), journals.postponements()));
  }

  /**
   * Records and checks the start of an effect.
   *
   * @param shown a hash of all values that the workflow has observed so far
   */
  Call begin(EffectContext effect, int node, boolean once, long shown) {
    long run = runOf(effect);
    Place place = placeOf(effect);
    long last = journals.lastPosition(run);
    Call call = new Call(effect, node, run, place, shown, world.nowNanos(), leasesHold ? last : 0);
    calls++;
    boolean contextIsCorrect =
        effect.node().equals("n" + node)
            && effect.operationKey().equals(effect.attemptKey()) == (effect.attempt() == 1);
    if (!contextIsCorrect) {
      cluster.violated(
          Invariant.I9_JOURNAL,
          node,
          "an effect's context to report its node and attempt",
          "" + effect);
    }
    Call before = operations.putIfAbsent(effect.operationKey(), call);
    if (before != null && !effect.mayHaveBegun()) {
      cluster.violated(
          Invariant.I9_JOURNAL,
          node,
          "an effect's context to report that it may be a repetition",
          call + ", after " + before);
    }
    checkKeyPrefix(effect, node, run);
    world.note(shown + 31L * node + effect.fencingToken());
    long owner = owners.owner(effect.fencingToken(), run);
    long expectedNode = owner == 0 ? cluster.leaderOf(effect.fencingToken()) : owner;
    if (expectedNode != node) {
      cluster.violated(
          Invariant.I9_JOURNAL,
          node,
          "effects with fencing token "
              + effect.fencingToken()
              + " to run only on node "
              + expectedNode,
          "" + call);
    }
    Map.Entry<Long, Long> version =
        versions.getOrDefault(node, new TreeMap<>()).floorEntry(world.nowNanos() - TOKEN_NANOS);
    if (version != null && effect.fencingToken() < version.getValue() && !sharesToken(call)) {
      cluster.violated(
          Invariant.I9_JOURNAL,
          node,
          "an effect's token to be at least its node's applied owner table version, "
              + version.getValue(),
          "" + call);
    }
    if (once && !atMostOnceKeys.add(effect.attemptKey())) {
      cluster.violated(
          Invariant.I9_JOURNAL,
          node,
          "an at-most-once effect to run once",
          "it runs again: " + call);
    }
    if (last < place.position() - 1) {
      cluster.violated(
          Invariant.I9_JOURNAL,
          node,
          "everything before an effect to be committed when it begins (output commit)",
          "committed up to position " + last + ", and this begins: " + call);
    }
    if (owner == 0 && transferredTerms.contains(effect.fencingToken())) {
      cluster.violated(
          Invariant.I9_JOURNAL,
          node,
          "no effect in a term whose leader has asked another node to take over",
          "" + call);
    }
    if (leasesHold) {
      checkExclusion(call);
      if (run <= terminatedRuns.getOrDefault(effect.workflowId(), 0L)) {
        cluster.violated(
            Invariant.I9_JOURNAL,
            node,
            "no effect of a run once a client was told that it is terminated",
            "" + call);
      }
    }
    newestTokens.merge(owner == 0 ? "" : effect.workflowId(), effect.fencingToken(), Math::max);
    running.add(call);
    if (leasesHold && QueuedWork.isQueued(effect.workflowId())) {
      service.begins(call);
    }
    seen(effect.workflowId()).calls().add(call);
    return call;
  }

  /**
   * Whether the call overlaps with an effect of another branch of its run that has the same token:
   * overlapping effects share one.
   */
  private boolean sharesToken(Call call) {
    return seen(call.context().workflowId()).calls().stream()
        .anyMatch(other ->
            other.run() == call.run()
                && other.node() == call.node()
                && other.context().fencingToken() == call.context().fencingToken()
                && !other.place().branch().equals(call.place().branch())
                && overlaps(other, call));
  }

  /** Whether {@code earlier} may still have been in flight when {@code call} got its token. */
  private boolean overlaps(Call earlier, Call call) {
    Long ended = endedNanos.get(earlier);
    if (ended == null) {
      return running.contains(earlier);
    }
    // A pause may occur after a body ends and before the engine records that.
    long tokenNanos = call.beganNanos() - TOKEN_NANOS;
    return ended >= tokenNanos || cluster.pausedSince(call.node(), tokenNanos);
  }

  /**
   * Checks that a run's effect keys keep their prefix across releases, and that the cluster ID in
   * them never changes.
   */
  private void checkKeyPrefix(EffectContext effect, int node, long run) {
    String key = effect.operationKey();
    String prefix = key.substring(0, key.lastIndexOf("/" + run + "/"));
    String known = prefixes.putIfAbsent(run, prefix);
    boolean clusterIdChanged =
        clusters.add(prefix.substring(0, prefix.indexOf('/'))) && clusters.size() > 1;
    if (known != null && !known.equals(prefix) || clusterIdChanged) {
      cluster.violated(
          Invariant.I9_JOURNAL,
          node,
          "a run's effect key prefix and the cluster ID never to change",
          known + " became " + prefix + " among " + clusters);
    }
  }

  /** Checks token order and mutual exclusion, which hold only if leases can be trusted. */
  private void checkExclusion(Call call) {
    String workflow = call.context().workflowId();
    long newestToken =
        Math.max(newestTokens.getOrDefault("", 0L), newestTokens.getOrDefault(workflow, 0L));
    if (call.context().fencingToken() < newestToken) {
      cluster.violated(
          Invariant.I9_JOURNAL,
          call.node(),
          "no effect of a term before " + newestToken + ", the newest term that has run an effect",
          "" + call);
    }
    for (Call other : running) {
      long sinceNanos = Math.max(other.beganNanos(), world.nowNanos() - RESUME_TOLERANCE_NANOS);
      boolean related = !owners.inForce() || workflow.equals(other.context().workflowId());
      if (related
          && other.node() != call.node()
          && !cluster.pausedSince(other.node(), sinceNanos)) {
        cluster.violated(
            Invariant.I9_JOURNAL,
            call.node(),
            "effects of a workflow on one node at a time",
            call + " overlaps with " + other);
      }
    }
  }

  /** Checks that a leader has interrupted its effects before it transfers leadership. */
  void onLeadershipTransfer(int node, long term) {
    if (owners.inForce()) {
      return;
    }
    transferredTerms.add(term);
    List<Call> interrupted = running.stream().filter(call -> call.node() == node).toList();
    if (!interrupted.isEmpty()) {
      world.later(
          INTERRUPT_LATENCY_NANOS,
          () -> {
            for (Call call : interrupted) {
              if (running.contains(call)
                  && !cluster.pausedSince(node, world.nowNanos() - INTERRUPT_LATENCY_NANOS)) {
                cluster.violated(
                    Invariant.I9_JOURNAL,
                    node,
                    "effects to stop before leadership is handed over",
                    "still running after the transfer: " + call);
              }
            }
          });
    }
  }

  /** Records the progress of a multi-step effect. */
  void reports(EffectContext effect, long steps) {
    reportedProgress.merge(effect.operationKey(), steps, Math::max);
  }

  /** Checks and returns the progress from which an attempt resumes. */
  long checkResumedProgress(EffectContext effect, int node, long steps) {
    long known = reportedProgress.getOrDefault(effect.operationKey(), 0L);
    long before = leasesHold ? resumedProgress.getOrDefault(effect.operationKey(), 0L) : 0;
    if (steps > known || steps < before) {
      cluster.violated(
          Invariant.I9_JOURNAL,
          node,
          "an attempt to resume from the progress of earlier attempts, from "
              + before
              + " to "
              + known,
          "it finds " + steps);
    }
    resumedProgress.merge(effect.operationKey(), steps, Math::max);
    return steps;
  }

  /** Checks that an outcome that a shadow replays came from the service. */
  void takenOver(int node, long value) {
    if (!values.contains(value)) {
      cluster.violated(
          Invariant.I9_JOURNAL,
          node,
          "only outcomes that the external service returned",
          "" + value);
    }
  }

  /** A client was told that a run is terminated. */
  void terminated(String workflowId, long run) {
    terminatedRuns.merge(workflowId, run, Math::max);
  }

  void end(Call call) {
    running.remove(call);
    endedNanos.put(call, world.nowNanos());
    service.ends(call);
  }

  /** Performs an effect, and returns its unique result. */
  long happened(EffectContext effect) {
    long value = fresh();
    if (ruledOut.contains(effect.attemptKey())) {
      throw new IllegalStateException("the world was told to refuse this");
    }
    answered(effect, value);
    return value;
  }

  private void answered(EffectContext effect, long value) {
    seen(effect.workflowId()).answers().add(Seen.answer(runOf(effect), placeOf(effect), value));
    outcomes.put(effect.attemptKey(), value);
    values.add(value);
  }

  /** Verifies the outcome of an at-most-once effect. An interrupted one may still have happened. */
  Verified<Long> verifyOutcome(EffectContext effect, SimRandom random) {
    Long known = outcomes.get(effect.attemptKey());
    if (known != null) {
      return Verified.happened(known);
    }
    if (ruledOut.contains(effect.attemptKey())) {
      return Verified.ruledOut();
    }
    if (random.chance(0.2)) {
      return Verified.unknown();
    }
    boolean begun = !atMostOnceKeys.add(effect.attemptKey());
    if (begun && random.chance(0.5)) {
      return Verified.happened(happened(effect));
    }
    ruledOut.add(effect.attemptKey());
    return Verified.ruledOut();
  }

  /** An effect's execution was interrupted. */
  void interrupted(Call call) {
    timedOut(call);
    interruptedCalls++;
  }

  /** Records that an effect has timed out. */
  void timedOut(Call call) {
    running.remove(call);
    endedNanos.put(call, world.nowNanos());
    service.onDisconnect(call, world.nowNanos());
  }

  /** A node has applied the log up to {@code index}. */
  void applied(int node, long index) {
    long version = owners.version(index);
    TreeMap<Long, Long> known = versions.computeIfAbsent(node, any -> new TreeMap<>());
    if (version > 0 && (known.isEmpty() || known.lastEntry().getValue() < version)) {
      known.put(world.nowNanos(), version);
    }
  }

  /** Ends the effects of a process that has died. */
  void died(int node) {
    versions.remove(node);
    int before = running.size();
    running.stream()
        .filter(call -> call.node() == node)
        .forEach(call -> service.onDisconnect(call, world.nowNanos()));
    running.removeIf(call -> call.node() == node);
    interruptedCalls += before - running.size();
  }

  /** An attempt's key ends in /run/branch.position; what comes before may hold anything. */
  static long runOf(EffectContext effect) {
    String[] key = effect.attemptKey().split("/", -1);
    return Long.parseLong(key[key.length - 2]);
  }

  private static Place placeOf(EffectContext effect) {
    String text = effect.attemptKey().substring(effect.attemptKey().lastIndexOf('/') + 1);
    int at = text.lastIndexOf('.') + 1;
    return new Place(text.substring(0, at), Long.parseLong(text.substring(at)));
  }
}
