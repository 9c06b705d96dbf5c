package io.raftoral.workflow.internal.engine.owners;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.raft.ProposalResult.Reason;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Answer.Refusal;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The leader's side of each {@link CommandRelay}: accepts the bundles of a process in order, once
 * each, and proposes their commands. Messages may be delayed, lost or duplicated; a duplicate
 * bundle gets the original response. Thread-safe.
 */
final class RelayReceiver {
  private final Group group;

  /** Whether a process appears in the owner table. */
  private final Predicate<Holder> isOwner;

  @GuardedBy("this")
  private long term = NO_TERM;

  @GuardedBy("this")
  private final Map<Holder, LastBundle> lastBundles = new HashMap<>();

  private static final long NO_TERM = 0;

  /** The last bundle accepted from a process. */
  private record LastBundle(long number, CompletableFuture<Answer> answer) {}

  RelayReceiver(Group group, Predicate<Holder> isOwner) {
    this.group = group;
    this.isOwner = isOwner;
  }

  /**
   * Sets the term in which this node is the leader and has applied an entry; 0 if there is none.
   */
  synchronized void setLeaderTerm(long leaderTerm) {
    if (term != leaderTerm) {
      term = leaderTerm;
      lastBundles.clear();
    }
  }

  CompletableFuture<Answer> receive(Request.Bundle bundle) {
    Holder holder = bundle.holder();
    BundleResults results;
    synchronized (this) {
      if (term == NO_TERM || bundle.term() != term) {
        return refused("this node is not the leader of term " + bundle.term());
      }
      if (isSuperseded(holder)) {
        return refused("a newer process of node " + holder.node() + " has taken over");
      }
      LastBundle last = lastBundles.get(holder);
      if (last != null && last.number == bundle.number()) {
        return last.answer.copy();
      }
      if (bundle.number() != (last == null ? 0 : last.number) + 1) {
        return refused(
            "bundle " + bundle.number() + " of node " + holder.node() + " is out of sequence");
      }
      results = new BundleResults(holder.node(), bundle.commands().size());
      remember(holder, new LastBundle(bundle.number(), results.answer));
    }
    if (!bundle.commands().isEmpty()) {
      group.propose(bundle.commands(), bundle.term(), results);
    }
    return results.answer.copy();
  }

  /**
   * Whether a newer process of the same node has sent a bundle. The owner table takes precedence,
   * because a node that has lost its disk may return with a lower generation.
   */
  @GuardedBy("this")
  private boolean isSuperseded(Holder holder) {
    for (Holder other : lastBundles.keySet()) {
      if (other.node() == holder.node() && other.life() > holder.life()) {
        return !isOwner.test(holder);
      }
    }
    return false;
  }

  @GuardedBy("this")
  private void remember(Holder holder, LastBundle bundle) {
    if (lastBundles.put(holder, bundle) == null) {
      lastBundles
          .keySet()
          .removeIf(other ->
              other.node() == holder.node()
                  && other.life() < holder.life()
                  && !isOwner.test(other));
    }
  }

  private static CompletableFuture<Answer> refused(String message) {
    return CompletableFuture.completedFuture(new Answer.Refused(Refusal.NO_LEADER, message));
  }

  /**
   * Collects the proposal results of a bundle. Once a command is refused, all later ones are
   * refused too.
   */
  private static final class BundleResults implements ProposalListener {
    final CompletableFuture<Answer> answer = new CompletableFuture<>();

    // Guarded by this.
    private final List<Long> indexes = new ArrayList<>();
    private final long origin;
    private final int commandCount;
    private @Nullable Reason refusal;

    BundleResults(long origin, int commandCount) {
      this.origin = origin;
      this.commandCount = commandCount;
      if (commandCount == 0) {
        answer.complete(new Answer.BundleReceipt(List.of(), ""));
      }
    }

    @Override
    public long origin() {
      return origin;
    }

    @Override
    public void appended(long term, long index) {
      recordResult(index, null);
    }

    @Override
    public void refused(Reason reason, long leader) {
      recordResult(0, reason);
    }

    private void recordResult(long index, @Nullable Reason reason) {
      synchronized (this) {
        if (refusal != null) {
          return;
        }
        if (reason == null) {
          indexes.add(index);
        } else {
          refusal = reason;
        }
        if (reason == null && indexes.size() < commandCount) {
          return;
        }
      }
      answer.complete(
          new Answer.BundleReceipt(List.copyOf(indexes), refusal == null ? "" : refusal.name()));
    }
  }
}
