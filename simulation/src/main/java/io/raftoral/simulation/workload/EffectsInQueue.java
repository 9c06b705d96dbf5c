package io.raftoral.simulation.workload;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Invariant.Report;
import io.raftoral.simulation.workload.PermitHolderModel.Moment;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.QueueCodec;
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

  private final Set<Long> suspendedRuns = new HashSet<>();
  private long requestCount;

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
        case Applied.HolderHeartbeat heartbeat ->
            process(heartbeat.holder())
                .onHeartbeat(new Moment(heartbeat.lastHeartbeatMs(), now.appliedMs()));
        case Applied.PermitDecision answer -> onDecision(answer, now);
        case Applied.PermitReuseChanged changed
            when changed.queue().equals(QueuedWork.EFFECT_QUEUE) ->
            model.allowReuse(changed.reuse());
        case Applied.FellAsleep suspension when command.hasRest() ->
            onSuspended(suspension.info(), command.getRest());
        case Applied.Woken woken -> suspendedRuns.remove(woken.info().run());
        case Applied.Ended ended ->
            releaseParkedRequests(candidate -> candidate.run == ended.info().run());
        case Applied.Advanced step when observesCancellation(step) ->
            releaseParkedRequests(candidate -> candidate.run == step.info().run());
        default -> {}
      }
    }
  }

  /**
   * Decodes a permit command. The protobuf schema calls a permit a <i>place</i>, and its reuse by
   * another side effect a <i>pass</i>.
   */
  private void request(WorkflowProto.Command command, List<Applied> events, long nowMs) {
    if (command.hasAskPlace()) {
      WorkflowProto.RequestPermit ask = command.getAskPlace();
      Holder holder = Holder.decode(ask.getHolder());
      onReleased(holder, ask.getReturnedList());
      ModeledRequest permitRequest =
          new ModeledRequest(
              ask.getEffect() + "#" + ++requestCount,
              QueueCodec.decode(ask.getEntry()),
              ask.getEffect());
      onRequested(holder, ask.getNumber(), ask.getRun().getRun(), permitRequest, events);
    } else if (command.hasReturnPlace()) {
      onReleased(
          Holder.decode(command.getReturnPlace().getHolder()),
          command.getReturnPlace().getNumbersList());
    } else if (command.hasPassPlace()) {
      WorkflowProto.PassPlace pass = command.getPassPlace();
      onPermitReused(
          requestsOf(Holder.decode(pass.getHolder())).get(pass.getNumber()),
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
    if (requestsOf(holder).containsKey(number)) {
      return;
    }
    ModeledRequest parkedRequest = claim(run, permitRequest);
    if (parkedRequest == null
        && events.stream()
            .anyMatch(event ->
                event instanceof Applied.PermitDecision decision
                    && !decision.granted()
                    && decision.number() == number)) {
      model.refuses(permitRequest.id);
      return;
    }
    if (parkedRequest == null) {
      model.enqueue(permitRequest.id, permitRequest.entry);
    }
    requestsOf(holder).put(number, parkedRequest == null ? permitRequest : parkedRequest);
    process(holder).onRequested(number);
  }

  private void onReleased(Holder holder, List<Long> numbers) {
    for (long number : numbers) {
      ModeledRequest permitRequest = requestsOf(holder).remove(number);
      if (permitRequest != null) {
        process(holder).onReleased(number);
        model.removeRequest(permitRequest.id);
      }
    }
  }

  private void onPermitReused(@Nullable ModeledRequest permitRequest, String effect, long passes) {
    if (permitRequest != null && permitRequest.grantedMs == NOT_GRANTED) {
      permitRequest.effect = effect;
    } else if (permitRequest != null && passes > permitRequest.passes) {
      model.countReuses(passes - permitRequest.passes);
      permitRequest.passes = passes;
    }
  }

  private void onRevoked(Holder holder, List<Applied> events, long nowMs) {
    if (holder.equals(Holder.NOBODY)) {
      releaseParkedRequests(candidate -> candidate.grantedMs <= nowMs - CLAIMED_WITHIN_MS);
    }
    for (Applied event : events) {
      if (event instanceof Applied.PermitsRevoked revocation
          && revocation.holder().equals(holder)) {
        process(holder).onRevoked(revocation.numbers(), nowMs, keptForMs());
        onReleased(holder, revocation.numbers());
      }
    }
  }

  private void onDecision(Applied.PermitDecision answer, Moment now) {
    ModeledRequest permitRequest = requestsOf(answer.holder()).get(answer.number());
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
    } else if (suspendedRuns.contains(permitRequest.run)) {
      report.violated(
          Invariant.QUEUES,
          0,
          "a side effect's permit to wake its run",
          "run " + permitRequest.run + " stays suspended");
    }
  }

  private void onSuspended(RunInfo run, WorkflowProto.Sleep rest) {
    suspendedRuns.add(run.run());
    releaseParkedRequests(candidate -> candidate.run == run.run());
    Holder holder = Holder.decode(rest.getHolder());
    List<Long> positions = rest.getPlacesCount() == 0 ? List.of() : storedRequestsOf.apply(run);
    for (int i = 0; i < rest.getPlacesCount(); i++) {
      ModeledRequest permitRequest = requestsOf(holder).remove(rest.getPlaces(i));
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
      requestsOf(Holder.NOBODY).put(positions.get(i), permitRequest);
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
        parkedRequestNumbers(candidate ->
            candidate.run == run
                && candidate.entry.equals(permitRequest.entry)
                && candidate.effect.equals(permitRequest.effect));
    return matching.isEmpty() || suspendedRuns.contains(run)
        ? null
        : requestsOf(Holder.NOBODY).remove(matching.getFirst());
  }

  private void releaseParkedRequests(Predicate<ModeledRequest> filter) {
    onReleased(Holder.NOBODY, parkedRequestNumbers(filter));
  }

  private List<Long> parkedRequestNumbers(Predicate<ModeledRequest> filter) {
    return requestsOf(Holder.NOBODY).entrySet().stream()
        .filter(candidate -> filter.test(candidate.getValue()))
        .map(Map.Entry::getKey)
        .toList();
  }

  private Map<Long, ModeledRequest> requestsOf(Holder holder) {
    return permitRequests.computeIfAbsent(holder, _ -> new TreeMap<>());
  }

  private PermitHolderModel process(Holder holder) {
    return holders.computeIfAbsent(holder, _ -> new PermitHolderModel(report, "" + holder));
  }

  private long keptForMs() {
    return model.limits().keptFor().toMillis();
  }
}
