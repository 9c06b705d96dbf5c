package io.raftoral.workflow.internal.engine.owners;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.Predicate;

/**
 * Lets a majority of the voters extend an {@link OwnerLease} while the leader does not respond.
 * That distinguishes a paused leader from a partitioned owner. A voter that accepts an extension is
 * its <i>witness</i>. The leader polls a majority before it revokes slots, and so finds a witness
 * of any extension. The rules, checked in {@code docs/spec/Extension.tla}:
 *
 * <ul>
 *   <li><b>Instant</b>: a poll must show that no extension was valid when the poll began. An owner
 *       cannot get one after that, because it extends only a lease that has not lapsed.
 *   <li><b>Restart</b>: a process assumes that it witnessed an extension just before it started.
 * </ul>
 *
 * <p>The majorities must also intersect across membership changes. A witness therefore accepts only
 * requests that name its own voters, and a leader does not poll until extensions from before the
 * last change have expired.
 *
 * <p>Thread-safe.
 */
final class LeaseWitnesses {
  private final EngineRuntime runtime;
  private final LeaseTimes times;
  private final Group group;
  private final PeerChannel channel;
  private final Holder self;
  private final LongPredicate isMember;
  private final BooleanSupplier engineAssumesLeadership;

  /** When this process last witnessed an extension, by owner. */
  @GuardedBy("this")
  private final Map<Holder, Long> witnessedNanos = new HashMap<>();

  /** Extensions before this time may be missing from {@link #witnessedNanos}. */
  @GuardedBy("this")
  private long recordsCompleteSinceNanos;

  // The Raft core's state as last observed. Extensions must not wait for a busy Raft thread.
  private volatile Voters lastVoters;
  private volatile boolean isRaftLeader;

  /**
   * The voters according to the Raft core.
   *
   * @param nodes empty while they are unknown or the configuration is joint
   * @param sinceNanos when they were first observed
   */
  private record Voters(List<Long> nodes, long sinceNanos) {}

  LeaseWitnesses(
      EngineRuntime runtime,
      LeaseTimes times,
      Group group,
      PeerChannel channel,
      Holder self,
      LongPredicate isMember,
      BooleanSupplier engineAssumesLeadership) {
    this.runtime = runtime;
    this.times = times;
    this.group = group;
    this.channel = channel;
    this.self = self;
    this.isMember = isMember;
    this.engineAssumesLeadership = engineAssumesLeadership;
    recordsCompleteSinceNanos = runtime.nanoTime();
    lastVoters = new Voters(List.of(), recordsCompleteSinceNanos);
  }

  /** Notes the current voters. Call this with every periodic renewal. */
  void observeVoters() {
    withVoters(_ -> {});
  }

  /** Requests an extension for this process, and runs {@code onGranted} if a majority accepts. */
  void requestExtension(Runnable onGranted) {
    // A deposed leader whose apply thread is stalled keeps sending its renewals to itself. It gets
    // no extension, so that its slots move to other nodes.
    if (engineAssumesLeadership.getAsBoolean() && !isRaftLeader) {
      return;
    }
    Voters voters = lastVoters;
    askMajority(
        voters,
        new Request.ExtendLease(self, voters.nodes),
        Answer.Accepted.class::isInstance,
        onGranted);
  }

  /** Runs {@code onConfirmed} if a majority shows that {@code owner} has no valid extension now. */
  void confirmNotExtended(Holder owner, Runnable onConfirmed) {
    long beganNanos = runtime.nanoTime();
    long beganMs = runtime.nowMs();
    Predicate<Answer> expired =
        answer -> {
          // The monotonic clock stops while a machine is suspended. Doubling covers clock drift.
          long elapsedMs = Math.max(msSince(beganNanos), runtime.nowMs() - beganMs);
          return answer instanceof Answer.ExtensionAge age
              && age.ageMs() >= times.ownerTimeoutMs() + 2 * elapsedMs;
        };
    withVoters(voters -> {
      if (beganNanos - voters.sinceNanos >= MILLISECONDS.toNanos(times.ownerTimeoutMs())) {
        askMajority(voters, new Request.AskExtensionAge(self, owner), expired, onConfirmed);
      }
    });
  }

  /** Serves a request as a witness. */
  CompletableFuture<Answer> serve(Request.ToWitness request) {
    return CompletableFuture.completedFuture(
        switch (request) {
          case Request.AskExtensionAge ask -> new Answer.ExtensionAge(extensionAgeMs(ask.owner()));
          case Request.ExtendLease extend -> witness(extend);
        });
  }

  private Answer witness(Request.ExtendLease request) {
    if (!request.voters().equals(lastVoters.nodes) || !isMember.test(request.holder().node())) {
      return new Answer.Refused(Answer.Refusal.UNAVAILABLE, "the cluster's members have changed");
    }
    recordExtension(request.holder());
    return new Answer.Accepted();
  }

  private synchronized void recordExtension(Holder owner) {
    long nowNanos = runtime.nanoTime();
    long horizonNanos = nowNanos - MILLISECONDS.toNanos(times.graceTimeoutMs());
    if (witnessedNanos.values().removeIf(nanos -> nanos - horizonNanos < 0)) {
      recordsCompleteSinceNanos = horizonNanos;
    }
    witnessedNanos.put(owner, nowNanos);
  }

  private synchronized long extensionAgeMs(Holder owner) {
    return msSince(witnessedNanos.getOrDefault(owner, recordsCompleteSinceNanos));
  }

  private long msSince(long nanos) {
    return NANOSECONDS.toMillis(runtime.nanoTime() - nanos);
  }

  /** Sends a request to all voters, and runs {@code onMajority} once if a majority agrees. */
  private void askMajority(
      Voters voters, Request.ToWitness request, Predicate<Answer> agrees, Runnable onMajority) {
    AtomicInteger missingVotes = new AtomicInteger(majorityOf(voters.nodes.size()));
    for (long voter : voters.nodes) {
      Futures.whenDone(
          voter == self.node() ? serve(request) : channel.send(voter, request),
          answer -> {
            if (agrees.test(answer) && missingVotes.decrementAndGet() == 0) {
              onMajority.run();
            }
          },
          // The caller repeats its request periodically.
          _ -> {});
    }
  }

  private static int majorityOf(int voters) {
    return voters / 2 + 1;
  }

  private void withVoters(Consumer<Voters> action) {
    group.status(status -> action.accept(observe(status)));
  }

  private synchronized Voters observe(Status status) {
    isRaftLeader = status.leader() == self.node();
    ConfState members = status.confState();
    List<Long> nodes = members.votersOutgoing().isEmpty() ? members.voters() : List.of();
    if (!nodes.equals(lastVoters.nodes)) {
      lastVoters = new Voters(nodes, runtime.nanoTime());
    }
    return lastVoters;
  }
}
