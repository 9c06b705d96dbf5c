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
 * Hands the results that operators offer to the threads that wait in a backoff on this node.
 *
 * <p>Only that thread knows the step's result type, and only it decides how the backoff ends. So an
 * offer is not stored: the thread records it as the end of the backoff, and the request is
 * acknowledged when that entry is applied. An offer that loses against the timer, a cancellation or
 * a failover leaves no trace. Thread-safe.
 */
public final class ResultOffers {
  /** Each offer holds at most one inline payload. Concurrent additions may exceed the limit. */
  private static final int MAX_OFFERS = 64;

  /** After this time the request is retried, which finds a run that has moved or fallen asleep. */
  private static final long EXPIRY_MS = 1_000;

  private final EngineRuntime runtime;
  private final Queue<Offer> offers = new ConcurrentLinkedQueue<>();

  /** A result for the backoff whose timer has this position. */
  public static final class Offer {
    private final long run;
    private final BranchPath branch;
    private final long timer;
    private final SuppliedResult result;
    private final CompletableFuture<Optional<SuppliedResult>> end = new CompletableFuture<>();
    private volatile boolean isTaken;

    public Offer(long run, BranchPath branch, long timer, SuppliedResult result) {
      this.run = run;
      this.branch = branch;
      this.timer = timer;
      this.result = result;
    }

    /**
     * Completes with the recorded result once it is applied. It is empty if the caller has to read
     * the journal again, and fails with {@link PayloadException} if the value does not fit the
     * step.
     */
    public CompletableFuture<Optional<SuppliedResult>> end() {
      return end;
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
          MAX_OFFERS + " other steps are being completed on this node; try again later");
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

  /**
   * Returns the oldest valid offer for a branch's backoff, or null. Called on the branch's thread.
   *
   * @param check returns the form to record, or throws {@link PayloadException}
   */
  public @Nullable SuppliedResult poll(
      long run, BranchPath branch, long timer, UnaryOperator<SuppliedResult> check) {
    for (Offer offer : offers) {
      if (offer.run == run && offer.timer == timer && offer.branch.equals(branch)) {
        try {
          SuppliedResult checked = check.apply(offer.result);
          offer.isTaken = true;
          return checked;
        } catch (PayloadException wrongType) {
          offer.end.completeExceptionally(wrongType);
        }
      }
    }
    return null;
  }

  /** Ends the offers whose backoffs have ended. Called on the apply thread. */
  public void onApplied(Applied.Advanced advanced) {
    if (offers.isEmpty()) {
      return;
    }
    for (Outcome.JournalEntry entry : advanced.entries()) {
      if (!(entry.outcome() instanceof Outcome.TimerFired fired)) {
        continue;
      }
      BranchPath branch = advanced.info().cooperative() ? entry.tag().branch() : advanced.branch();
      for (Offer offer : offers) {
        if (offer.run == advanced.info().run()
            && offer.branch.equals(branch)
            && offer.timer < entry.position()) {
          offer.end.complete(
              Optional.ofNullable(fired.supplied())
                  .filter(each ->
                      offer.isTaken && each.getRequestId().equals(offer.result.getRequestId())));
        }
      }
    }
  }
}
