package io.raftoral.simulation.workload;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Invariant.Report;
import io.raftoral.simulation.workload.PermitHolderModel.Moment;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.engine.state.model.Applied;
import io.raftoral.workflow.engine.state.model.BranchPath;
import io.raftoral.workflow.engine.state.model.Outcome;
import io.raftoral.workflow.engine.state.model.RunInfo;
import io.raftoral.workflow.wire.Holder;
import io.raftoral.workflow.wire.QueueCodec;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Feeds the permit commands and events of side effects to a {@link QueueModel}, and to each
 * process's {@link PermitHolderModel}.
 *
 * <p>A permit request moves from its process to its run when the run is suspended, and back to a
 * process when the run resumes. The model treats it as one request, so it must keep its queue
 * position.
 */
final class EffectsInQueue {
  /** How long a resumed run has to claim the permit that woke it. */
  private static final long CLAIMED_WITHIN_MS = 10_000;

  private static final long NOT_GRANTED = Long.MAX_VALUE;

  /** A side effect's request for a permit. */
  private static final class ModeledRequest {
    private final String id;
    private final QueueEntry entry;
    private String effect;
    private long grantedMs = NOT_GRANTED;
    private long passes;

    /** The suspended run that holds the request, if any. */
    private long run;

    private ModeledRequest(String id, QueueEntry entry, String effect) {
      this.id = id;
      this.entry = entry;
      this.effect = effect;
    }
  }

  private final QueueModel model;
  private final Report report;
  private final Function<RunInfo, List<Long>> storedRequestsOf;
  private final Map<Holder, PermitHolderModel> holders = new LinkedHashMap<>();

  /** Requests by holder and number. Those of suspended runs belong to {@link Holder#NOBODY}. */
  private final Map<Holder, TreeMap<Long, ModeledRequest>> permitRequests = new HashMap<>();

  private final Set<Long> asleep = new HashSet<>();
  private long asked;

  /**
   * Creates the check for the queue that limits side effects.
   *
   * @param storedRequestsOf returns the stored request numbers of a suspended run
   */
  EffectsInQueue(QueueModel model, Report report, Function<RunInfo, List<Long>> storedRequestsOf) {
    this.model = model;
    this.report = report;
    this.storedRequestsOf = storedRequestsOf;
  }

  /** See {@link PermitHolderModel#checkOverdue}. */
  void checkOverdue(long nowMs, long leaderSinceMs) {
    holders.values().forEach(holder -> holder.checkOverdue(nowMs, leaderSinceMs, keptForMs()));
  }

  /** Returns the number of permits that a node's newest process may use. */
  long usable(int node) {
    return holders.keySet().stream()
        .filter(holder -> holder.node() == node)
        .max(Comparator.comparingLong(Holder::life))
        .map(holder -> process(holder).usable())
        .orElse(0L);
  }

  /** A command was applied, and these are its events. */
  void read(WorkflowProto.Command command, List<Applied> events, Moment now) {
    request(command, events, now.groupMs());
    for (Applied event : events) {
      switch (event) {
        case Applied.HolderHeartbeat seen ->
            process(seen.holder()).onHeartbeat(new Moment(seen.lastHeartbeatMs(), now.appliedMs()));
        case Applied.PermitDecision answer -> answered(answer, now);
        case Applied.PermitReuseChanged changed
            when changed.queue().equals(QueuedWork.EFFECT_QUEUE) ->
            model.allowReuse(changed.reuse());
        case Applied.FellAsleep rested when command.hasRest() ->
            sleeps(rested.info(), command.getRest());
        case Applied.Woken woken -> asleep.remove(woken.info().run());
        case Applied.Ended ended -> giveUp(turn -> turn.run == ended.info().run());
        case Applied.Advanced step when observesCancellation(step) ->
            giveUp(turn -> turn.run == step.info().run());
        default -> {}
      }
    }
  }

  /** Decodes a permit command. Only this method depends on the encoding. */
  private void request(WorkflowProto.Command command, List<Applied> events, long nowMs) {
    if (command.hasAskPlace()) {
      WorkflowProto.AskPlace ask = command.getAskPlace();
      Holder holder = Holder.decode(ask.getHolder());
      onReleased(holder, ask.getReturnedList());
      ModeledRequest permitRequest =
          new ModeledRequest(
              ask.getEffect() + "#" + ++asked, QueueCodec.decode(ask.getEntry()), ask.getEffect());
      onRequested(holder, ask.getNumber(), ask.getRun().getRun(), permitRequest, events);
    } else if (command.hasReturnPlace()) {
      onReleased(
          Holder.decode(command.getReturnPlace().getHolder()),
          command.getReturnPlace().getNumbersList());
    } else if (command.hasPassPlace()) {
      WorkflowProto.PassPlace pass = command.getPassPlace();
      passed(
          of(Holder.decode(pass.getHolder())).get(pass.getNumber()),
          pass.getEffect(),
          pass.getPasses());
    } else if (command.hasLosePlaces()) {
      command
          .getLosePlaces()
          .getHoldersList()
          .forEach(holder -> onRevoked(Holder.decode(holder), events, nowMs));
    }
  }

  private void onRequested(
      Holder holder, long number, long run, ModeledRequest permitRequest, List<Applied> events) {
    if (of(holder).containsKey(number)) {
      return;
    }
    ModeledRequest kept = claim(run, permitRequest);
    if (kept == null
        && events.stream()
            .anyMatch(
                event ->
                    event instanceof Applied.PermitDecision place
                        && !place.granted()
                        && place.number() == number)) {
      model.refuses(permitRequest.id);
      return;
    }
    if (kept == null) {
      model.enqueue(permitRequest.id, permitRequest.entry);
    }
    of(holder).put(number, kept == null ? permitRequest : kept);
    process(holder).onRequested(number);
  }

  private void onReleased(Holder holder, List<Long> numbers) {
    for (long number : numbers) {
      ModeledRequest permitRequest = of(holder).remove(number);
      if (permitRequest != null) {
        process(holder).onReleased(number);
        model.removeRequest(permitRequest.id);
      }
    }
  }

  private void passed(@Nullable ModeledRequest permitRequest, String effect, long passes) {
    if (permitRequest != null && permitRequest.grantedMs == NOT_GRANTED) {
      permitRequest.effect = effect;
    } else if (permitRequest != null && passes > permitRequest.passes) {
      model.countReuses(passes - permitRequest.passes);
      permitRequest.passes = passes;
    }
  }

  private void onRevoked(Holder holder, List<Applied> events, long nowMs) {
    if (holder.equals(Holder.NOBODY)) {
      giveUp(turn -> turn.grantedMs <= nowMs - CLAIMED_WITHIN_MS);
    }
    for (Applied event : events) {
      if (event instanceof Applied.PermitsRevoked lost && lost.holder().equals(holder)) {
        process(holder).onRevoked(lost.numbers(), nowMs, keptForMs());
        onReleased(holder, lost.numbers());
      }
    }
  }

  private void answered(Applied.PermitDecision answer, Moment now) {
    ModeledRequest permitRequest = of(answer.holder()).get(answer.number());
    if (permitRequest == null) {
      if (answer.granted()) {
        report.violated(
            Invariant.QUEUES, 0, "permits to be granted only to waiting side effects", "" + answer);
      }
      return;
    }
    if (!answer.granted()) {
      model.ends(permitRequest.id, true);
      onReleased(answer.holder(), List.of(answer.number()));
      return;
    }
    // A grant to a suspended run is reported again to the process that claims it.
    if (permitRequest.grantedMs == NOT_GRANTED) {
      model.allowReuse(permitRequest.id, answer.reuse());
      model.dispatch(permitRequest.id, now.groupMs());
    }
    permitRequest.grantedMs = now.groupMs();
    if (!answer.holder().equals(Holder.NOBODY)) {
      process(answer.holder()).onGranted(answer.number(), now);
    } else if (asleep.contains(permitRequest.run)) {
      report.violated(
          Invariant.QUEUES,
          0,
          "a side effect's permit to wake its run",
          "run " + permitRequest.run + " stays suspended");
    }
  }

  private void sleeps(RunInfo run, WorkflowProto.Rest rest) {
    asleep.add(run.run());
    giveUp(turn -> turn.run == run.run());
    Holder holder = Holder.decode(rest.getHolder());
    List<Long> positions = rest.getPlacesCount() == 0 ? List.of() : storedRequestsOf.apply(run);
    for (int i = 0; i < rest.getPlacesCount(); i++) {
      ModeledRequest permitRequest = of(holder).remove(rest.getPlaces(i));
      if (permitRequest == null
          || permitRequest.grantedMs != NOT_GRANTED
          || i >= positions.size()) {
        report.violated(
            Invariant.QUEUES,
            0,
            "a suspended run to keep the queue positions of its side effects",
            run + " keeps " + positions + " of " + rest);
        return;
      }
      process(holder).onReleased(rest.getPlaces(i));
      permitRequest.run = run.run();
      of(Holder.NOBODY).put(positions.get(i), permitRequest);
    }
  }

  private static boolean observesCancellation(Applied.Advanced step) {
    return step.branch().equals(BranchPath.MAIN)
        && step.entries().stream().anyMatch(entry -> entry.outcome() instanceof Outcome.Cancelled);
  }

  /**
   * Removes and returns the run's matching request. Returns null if there is none, or if the run is
   * still suspended.
   */
  private @Nullable ModeledRequest claim(long run, ModeledRequest permitRequest) {
    List<Long> matching =
        kept(
            turn ->
                turn.run == run
                    && turn.entry.equals(permitRequest.entry)
                    && turn.effect.equals(permitRequest.effect));
    return matching.isEmpty() || asleep.contains(run)
        ? null
        : of(Holder.NOBODY).remove(matching.getFirst());
  }

  private void giveUp(Predicate<ModeledRequest> which) {
    onReleased(Holder.NOBODY, kept(which));
  }

  private List<Long> kept(Predicate<ModeledRequest> which) {
    return of(Holder.NOBODY).entrySet().stream()
        .filter(turn -> which.test(turn.getValue()))
        .map(Map.Entry::getKey)
        .toList();
  }

  private Map<Long, ModeledRequest> of(Holder holder) {
    return permitRequests.computeIfAbsent(holder, _ -> new TreeMap<>());
  }

  private PermitHolderModel process(Holder holder) {
    return holders.computeIfAbsent(holder, _ -> new PermitHolderModel(report, "" + holder));
  }

  private long keptForMs() {
    return model.limits().keptFor().toMillis();
  }
}
