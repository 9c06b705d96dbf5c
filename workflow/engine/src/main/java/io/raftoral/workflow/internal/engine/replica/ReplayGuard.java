package io.raftoral.workflow.internal.engine.replica;

import com.google.protobuf.ByteString;
import io.raftoral.proto.v1.ClientProto.Replayed;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.internal.engine.cluster.SchemaChanges;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.payload.ArgumentFingerprints;
import java.lang.ref.SoftReference;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Finds code changes that harm a run although every operation matches its journal entry. For
 * example, calls of the same side effect may have been reordered; see {@link CallAlignment}. Each
 * {@link Incarnation} has one guard. Thread-safe.
 */
public final class ReplayGuard {
  /** How many calls in flight are compared with another build's. */
  private static final int MAX_NEXT_CALLS = 16;

  private final Incarnation incarnation;
  private final RunServices services;
  final ChangedValues changedValues;

  /** Created at the first mismatch, since most runs have none. Written under the run's lock. */
  private volatile @Nullable CallAlignment alignment;

  private volatile Outcome.@Nullable Ended end;

  /**
   * What the code does at the end of the journal.
   *
   * @param positions the number of replayed positions in all branches
   * @param action completes the sentence "the code ..."
   * @param calls the side effects that the branches call next, which may be in flight
   */
  public record Frontier(Kind kind, long positions, String action, List<NextCall> calls) {
    public Frontier(Kind kind, long positions, String action) {
      this(kind, positions, action, List.of());
    }

    /** Whether another call would get the operation key of one that another build makes here. */
    public boolean displacesAny(List<Replayed.Call> others) {
      return others.stream()
          .anyMatch(other -> calls.stream().anyMatch(own -> own.displaces(other)));
    }

    /**
     * The kinds of next step, in ascending order of their impact on the run. Nodes send each other
     * the ranks.
     */
    public enum Kind {
      WAITS(0),
      PROCEEDS(1),
      ENDS(2),
      THROWS(3),
      /**
       * The owner would block instead of taking the next step, so the run is broken on this build.
       */
      SUSPENDS(4);

      private final int rank;

      Kind(int rank) {
        this.rank = rank;
      }

      public int rank() {
        return rank;
      }
    }
  }

  /**
   * A side effect that the journal does not have yet.
   *
   * @param arguments empty if they are not compared. They may be large, and the check keeps many
   */
  public record NextCall(
      Replayed.Call call, SoftReference<@Nullable ArgumentFingerprints> arguments) {
    private boolean displaces(Replayed.Call other) {
      if (!call.getBranch().equals(other.getBranch())) {
        return false;
      }
      ArgumentFingerprints own = arguments.get();
      return !call.getEffect().equals(other.getEffect())
          || own != null && own.isChangedSince(other.getArguments().toByteArray());
    }
  }

  ReplayGuard(Incarnation incarnation, RunInfo info, RunServices services) {
    this.incarnation = incarnation;
    this.services = services;
    changedValues =
        new ChangedValues(info, services.capabilities(), services.config().envelopes().areSecret());
  }

  /** Called on the branch's thread when the code has declared a variable. */
  public void onDeclared(String variable, @Nullable Object initial) {
    changedValues.onDeclared(variable, initial);
  }

  /**
   * Called on the branch's thread for an operation that matches its entry. May block the replica.
   */
  void onReplayed(Branch branch, Operation operation, Outcome recorded) {
    if (operation instanceof Operation.Effect effect
        && effect.arguments() != null
        && recorded instanceof Outcome.EffectDone done
        && effect.arguments().differsFrom(done.arguments())) {
      changedValues.compare(
          effect.name(),
          "an argument of step " + effect.name(),
          effect.arguments(),
          done.arguments(),
          branch.journal().replayedEntryMs());
      blockIfPresent(
          branch,
          alignment()
              .onMismatch(
                  effect.name(),
                  effect.arguments(),
                  done.arguments(),
                  branch.journal().position() + 1));
    }
  }

  /**
   * Called on the branch's thread before the owner performs or awaits an unrecorded operation. May
   * block the replica.
   */
  void beforeNewStep(Branch branch, Operation operation) {
    blockIfPresent(branch, checkNewStep(branch, operation));
    RunHost host = incarnation.host();
    SchemaChanges changes =
        branch.services().capabilities().deployments().schemas().changes(host.info());
    Outcome.InboxEntry retiredMessage =
        changes.hasRetiredMessages()
            ? incarnation
                .inbox()
                .find(
                    host.lastVisibleSignal(),
                    entry -> changes.checkMessageName(entry.name()) != null)
            : null;
    if (retiredMessage != null) {
      blockIfPresent(
          branch,
          RunProblem.of(
              RunProblem.Kind.DIVERGED,
              "an accepted message is pending: "
                  + changes.checkMessageName(retiredMessage.name())));
    }
  }

  /** The outcome with which the entry method has returned or thrown; null until then. */
  Outcome.@Nullable Ended codeEnd() {
    return end;
  }

  /** Called when the entry method has returned or thrown. */
  public void onCodeEnded(Outcome.Ended endOutcome) {
    end = endOutcome;
  }

  /**
   * Returns why an owner would block at the next step of a completed replay, or null. Requires the
   * run's lock.
   */
  public @Nullable RunProblem checkNextSteps() {
    return incarnation.branches().stream()
        .map(branch -> checkNewStep(branch, branch.currentOperation()))
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  /** Describes where a completed replay has stopped. Requires the run's lock. */
  public Frontier frontier() {
    long positions = incarnation.positionCount();
    Frontier frontier = new Frontier(Frontier.Kind.WAITS, positions, "waits");
    List<NextCall> calls = new ArrayList<>();
    for (Branch branch : incarnation.branches()) {
      Operation next = branch.currentOperation();
      RunProblem deferred = branch.isFinished() ? null : branch.journal().blocker().deferred();
      if (deferred != null) {
        return new Frontier(
            Frontier.Kind.SUSPENDS, positions, "blocks (" + deferred.message() + ")");
      }
      if (branch.isFinished()
          || next instanceof Operation.Wait
          || next instanceof Operation.AwaitJoin) {
        continue;
      }
      String failure = branch.journal().blocker().unrecordedFailure();
      if (failure != null) {
        return new Frontier(Frontier.Kind.THROWS, positions, "throws " + failure);
      }
      if (next instanceof Operation.Effect effect && calls.size() < MAX_NEXT_CALLS) {
        calls.add(nextCall(branch, effect));
      }
      frontier =
          new Frontier(
              Frontier.Kind.PROCEEDS,
              positions,
              "continues with " + (next == null ? "a new step" : next.describe()),
              List.copyOf(calls));
    }
    Outcome.Ended endOutcome = end;
    return endOutcome == null
        ? frontier
        : new Frontier(Frontier.Kind.ENDS, positions, "ends the run as " + endOutcome.status());
  }

  private @Nullable RunProblem checkNewStep(Branch branch, @Nullable Operation operation) {
    CallAlignment calls = alignment;
    RunProblem moved =
        calls != null && operation instanceof Operation.Effect effect && effect.arguments() != null
            ? calls.onUnrecordedCall(
                effect.name(), effect.arguments(), branch.journal().position() + 1)
            : null;
    return moved != null || end != null ? moved : changedValues.problem();
  }

  private NextCall nextCall(Branch branch, Operation.Effect effect) {
    ArgumentFingerprints arguments = effect.arguments();
    Replayed.Call.Builder call =
        Replayed.Call.newBuilder().setBranch(branch.path().label()).setEffect(effect.name());
    if (arguments != null) {
      call.setArguments(ByteString.copyFrom(arguments.prints()));
    }
    boolean isAccepted =
        services
            .capabilities()
            .deployments()
            .isAccepted(incarnation.host().info(), effect.name(), services.clock().nowMs());
    return new NextCall(call.build(), new SoftReference<>(isAccepted ? null : arguments));
  }

  private CallAlignment alignment() {
    try (ShortLock _ = incarnation.host().hold()) {
      CallAlignment calls = Objects.requireNonNullElseGet(alignment, CallAlignment::new);
      alignment = calls;
      return calls;
    }
  }

  private static void blockIfPresent(Branch branch, @Nullable RunProblem problem) {
    if (problem != null) {
      throw branch.journal().blocker().block(problem);
    }
  }
}
