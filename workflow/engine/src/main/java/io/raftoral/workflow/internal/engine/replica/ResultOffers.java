package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.proto.v1.WorkflowProto.SuppliedResult;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Hands the results that operators offer to the threads that wait on this node, in a backoff or for
 * the end of a pause.
 *
 * <p>Only that thread knows the step's result type, and only it decides how the wait ends. So an
 * offer is not stored: the thread records it as the end of the wait, and the request is
 * acknowledged when that entry is applied. An offer that loses against the timer, a cancellation or
 * a failover leaves no trace. So does a preview, which the thread only checks. Thread-safe.
 */
public final class ResultOffers {
  /** Each offer holds at most one inline payload. Concurrent additions may exceed the limit. */
  private static final int MAX_OFFERS = 64;

  /** After this time the request is retried, which finds a run that has moved or fallen asleep. */
  private static final long EXPIRY_MS = 1_000;

  private final EngineRuntime runtime;
  private final Queue<Offer> offers = new ConcurrentLinkedQueue<>();

  /**
   * A result for the backoff whose timer has this position, or for the attempt that was held when
   * the journal ended there.
   */
  public static final class Offer {
    private final long run;
    private final BranchPath branch;
    private final long position;
    private final SuppliedResult result;
    private final boolean isPreview;
    private final CompletableFuture<Optional<SuppliedResult>> end = new CompletableFuture<>();
    private volatile boolean isTaken;
    private volatile @Nullable String resultType;

    public Offer(
        long run, BranchPath branch, long position, SuppliedResult result, boolean isPreview) {
      this.run = run;
      this.branch = branch;
      this.position = position;
      this.result = result;
      this.isPreview = isPreview;
    }

    /**
     * Completes with the recorded result once it is applied, or with a preview's result once it is
     * checked. It is empty if the caller has to read the journal again, and fails with {@link
     * PayloadException} if the value does not fit the step.
     */
    public CompletableFuture<Optional<SuppliedResult>> end() {
      return end;
    }

    /** The name of the step's result type; null until the thread has seen the offer. */
    public @Nullable String resultType() {
      return resultType;
    }

    private boolean isFor(long run, BranchPath branch, String effect, long sincePosition) {
      return this.run == run
          && this.branch.equals(branch)
          && result.getEffect().equals(effect)
          && sincePosition <= position;
    }
  }

  public ResultOffers(EngineRuntime runtime) {
    this.runtime = runtime;
  }

  /** Keeps an offer until it ends. */
  public void add(Offer offer) {
    if (offers.size() >= MAX_OFFERS) {
      throw new RefusedException(
          RefusedException.Code.OVERLOADED,
          MAX_OFFERS
              + " other steps are being completed or previewed on this node; try again later");
    }
    offers.add(offer);
    EngineRuntime.Cancellable expiry =
        runtime.schedule(EXPIRY_MS, () -> offer.end.complete(Optional.empty()));
    var _ =
        offer.end.whenComplete((_, _) -> {
          offers.remove(offer);
          expiry.cancel();
        });
  }

  /** Whether {@link #poll} would find an offer to check. */
  public boolean has(long run, BranchPath branch, String effect, long sincePosition) {
    return offers.stream().anyMatch(offer -> offer.isFor(run, branch, effect, sincePosition));
  }

  /**
   * Returns the oldest valid offer for a branch's wait, or null. Answers previews, and never
   * returns one. Called on the branch's thread.
   *
   * @param sincePosition the journal's position when the wait began
   * @param check returns the form to record, or throws {@link PayloadException}
   */
  public @Nullable SuppliedResult poll(
      long run,
      BranchPath branch,
      String effect,
      long sincePosition,
      String resultType,
      UnaryOperator<SuppliedResult> check) {
    for (Offer offer : offers) {
      if (offer.isFor(run, branch, effect, sincePosition)) {
        offer.resultType = resultType;
        try {
          SuppliedResult checked = check.apply(offer.result);
          if (!offer.isPreview) {
            offer.isTaken = true;
            return checked;
          }
          offer.end.complete(Optional.of(checked));
        } catch (PayloadException wrongType) {
          offer.end.completeExceptionally(wrongType);
        }
      }
    }
    return null;
  }

  /** Ends the offers whose waits have ended. Called on the apply thread. */
  public void onApplied(Applied.Advanced advanced) {
    if (offers.isEmpty()) {
      return;
    }
    for (Outcome.JournalEntry entry : advanced.entries()) {
      if (!(entry.outcome() instanceof Outcome.TimerFired
          || entry.outcome() instanceof Outcome.EffectDone)) {
        continue;
      }
      BranchPath branch = advanced.info().cooperative() ? entry.tag().branch() : advanced.branch();
      for (Offer offer : offers) {
        if (offer.run == advanced.info().run()
            && offer.branch.equals(branch)
            && offer.position < entry.position()) {
          offer.end.complete(
              Optional.ofNullable(entry.supplied())
                  .filter(each ->
                      offer.isTaken && each.getRequestId().equals(offer.result.getRequestId())));
        }
      }
    }
  }
}
