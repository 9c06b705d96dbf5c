package io.raftoral.workflow.internal.client;

import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.HistoryPage;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RefusedException.RefusalDetail;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunDivergence;
import io.raftoral.workflow.RunMatches;
import io.raftoral.workflow.RunPage;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.internal.payload.DecodingErrors;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.LargeValues;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.payload.ValueReference;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.Schedule;
import io.raftoral.workflow.internal.wire.SealedResults;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Seals the values of requests in {@link Envelopes}, and opens those of responses. Sealing encrypts
 * a value or moves it to the payload store, and opening reverses that. A result that cannot be
 * opened stays sealed, so that decoding it reports the reason. Values for display are marked as
 * encrypted instead.
 */
public record SealingRequester(Requester next, Envelopes envelopes) implements Requester {

  @Override
  public Answer ask(Request request, Deadline deadline) {
    try {
      return sealAndAsk(restoreHiddenInput(request, deadline), deadline);
    } catch (RefusedException | RequestOutcomeUnknownException refused) {
      String message = String.valueOf(refused.getMessage());
      Request asked = request instanceof Request.Strict strict ? strict.asked() : request;
      String opened = DecodingErrors.open(message, envelopes);
      String shown = asked instanceof Request.Query ? envelopes.showText(opened) : opened;
      throw shown.equals(message)
          ? refused
          : new Answer.Refused(
                  Answer.Refused.of(refused).refusal(), shown, RefusalDetail.of(refused))
              .toException();
    }
  }

  /**
   * Keeps a schedule's encrypted input if the caller sends back the placeholder that it was shown.
   */
  private Request restoreHiddenInput(Request request, Deadline deadline) {
    if (request instanceof Request.Strict strict) {
      return new Request.Strict(restoreHiddenInput(strict.asked(), deadline));
    }
    if (!(request instanceof Request.CreateSchedule create)
        || !Envelopes.isPlaceholder(Payloads.text(create.schedule().input()))) {
      return request;
    }
    Schedule edited = create.schedule();
    if (create.replace()) {
      Answer answer = next.ask(new Request.AskSchedules(edited.id()), deadline);
      Schedule stored =
          ProtocolClient.expected(Answer.Schedules.class, answer).schedules().getFirst();
      if (stored.type().equals(edited.type())
          && Envelopes.NONE
              .show(Payloads.text(stored.input()))
              .equals(Payloads.text(edited.input()).strip())) {
        return withInput(create, stored.input());
      }
    }
    throw new RefusedException(
        RefusedException.Code.BAD_REQUEST,
        "schedule \""
            + edited.id()
            + "\" was not saved: its input is only the placeholder of an encrypted value. Enter the real input");
  }

  private static Request withInput(Request.CreateSchedule create, byte[] input) {
    return new Request.CreateSchedule(
        create.schedule().withInput(input), create.requestId(), create.replace(), create.seen());
  }

  private Answer sealAndAsk(Request request, Deadline deadline) {
    boolean seals = envelopes.seal() || envelopes.largeValues() != null;
    Answer answer =
        next.ask(
            seals
                ? retrying(
                    deadline,
                    () -> sealed(request),
                    why -> new RefusedException(RefusedException.Code.UNAVAILABLE, why))
                : request,
            deadline);
    // The request may have taken effect by now, so a timeout must not be reported as a refusal.
    return retrying(deadline, () -> opened(answer), RequestOutcomeUnknownException::new);
  }

  /** Retries until the deadline while the payload store is unavailable. */
  private <T> T retrying(
      Deadline deadline, Supplier<T> work, Function<String, RaftoralException> timeout) {
    for (int retries = 0; ; retries++) {
      try {
        return work.get();
      } catch (PayloadException failed) {
        if (!LargeValues.isOutage(failed)) {
          throw failed;
        }
        // Report a node's final refusal of a transfer as it would be reported for a small value.
        if (Objects.requireNonNull(failed.getCause()).getCause() instanceof RaftoralException cause
            && isFinal(cause)) {
          throw cause;
        }
        if (deadline.isOver()
            || next.needsCallerThread()
            || next.isClosed()
            || Thread.currentThread().isInterrupted()) {
          throw timeout.apply(String.valueOf(failed.getMessage()));
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(deadline.pauseLeftMs(retries)));
      }
    }
  }

  private static boolean isFinal(RaftoralException failure) {
    return failure instanceof LimitExceededException
        || failure instanceof NodeStoppedException
        || RefusalDetail.of(failure) == RefusalDetail.DENIED;
  }

  private byte[] sealed(String workflowId, byte[] json) {
    int max = envelopes.maxValueBytes(Integer.MAX_VALUE);
    if (json.length > max) {
      throw new LimitExceededException(
          "the value has "
              + json.length
              + " bytes, which exceeds the payload store's limit of "
              + max
              + " bytes");
    }
    return envelopes.seal(envelopes.offload(workflowId, json));
  }

  @Override
  public void close() {
    next.close();
  }

  private Request sealed(Request request) {
    return switch (request) {
      case Request.Strict strict -> new Request.Strict(sealed(strict.asked()));
      case Request.Start start -> sealed(start);
      case Request.StartAgain again ->
          new Request.StartAgain(
              sealed(again.start()),
              again.requestId(),
              again.reuse(),
              again.signal(),
              again.signal().isEmpty()
                  ? again.signalJson()
                  : sealed(again.workflowId(), again.signalJson()),
              again.strict(),
              again.queue(),
              again.update());
      case Request.Signal signal ->
          new Request.Signal(
              signal.workflowId(),
              signal.requestId(),
              signal.name(),
              sealed(signal.workflowId(), signal.json()),
              signal.update(),
              signal.run(),
              signal.strict(),
              signal.by());
      case Request.CompleteStep r ->
          new Request.CompleteStep(
              r.workflowId(),
              r.requestId(),
              r.step(),
              r.run(),
              r.at(),
              envelopes.seal(r.json()),
              r.by());
      case Request.Query query ->
          new Request.Query(
              query.workflowId(), query.name(), sealed(query.workflowId(), query.argumentJson()));
      case Request.CreateSchedule create ->
          withInput(create, envelopes.seal(create.schedule().input()));
      default -> request;
    };
  }

  private Request.Start sealed(Request.Start start) {
    return new Request.Start(
        start.type(),
        start.version(),
        start.workflowId(),
        sealed(start.workflowId(), start.inputJson()),
        start.timeoutMs(),
        start.headers(),
        start.delayMs());
  }

  private Answer opened(Answer answer) {
    return switch (answer) {
      case Answer.Completed completed when needsOpening(completed.resultJson()) ->
          new Answer.Completed(
              envelopes.open("the result", completed.resultJson()),
              completed.rejectsRenames(),
              completed.resultType());
      case Answer.Answered answered when needsOpening(answered.json()) ->
          new Answer.Answered(envelopes.open("the answer", answered.json()));
      case Answer.Changes page ->
          new Answer.Changes(
              page.entries().stream().map(this::opened).toList(),
              page.cursor(),
              page.ended(),
              page.unsettled());
      case Answer.Failed failed -> {
        Result.Failure failure =
            failed.failure() == null ? null : SealedResults.show(envelopes, failed.failure());
        yield new Answer.Failed(
            failed.status(),
            failed.failureType(),
            failure == null ? envelopes.showText(failed.failureMessage()) : failure.message(),
            failure);
      }
      case Answer.Described described ->
          described.withDescription(shown(envelopes, described.description()));
      case Answer.History history ->
          new Answer.History(shown(history.page()), history.workers(), history.restartFacts());
      case Answer.Listed listed ->
          new Answer.Listed(
              new RunPage(
                  listed.page().runs().stream().map(run -> shown(envelopes, run)).toList(),
                  listed.page().nextPageToken()));
      case Answer.Matches matches -> new Answer.Matches(shown(matches.page()));
      case Answer.FailingSteps steps -> {
        var page = steps.page().toBuilder();
        page.getGroupsBuilderList()
            .forEach(group -> group.setMessage(envelopes.showText(group.getMessage())));
        yield new Answer.FailingSteps(page.build());
      }
      case Answer.Replicas replicas ->
          new Answer.Replicas(
              replicas.replicas().stream()
                  .map(replica ->
                      new RunReplica(
                          replica.node(),
                          replica.state(),
                          shown(envelopes, replica.problem()),
                          replica.threads(),
                          replica.position()))
                  .toList());
      case Answer.Schedules schedules ->
          new Answer.Schedules(
              schedules.schedules().stream().map(this::shown).toList(),
              schedules.retainedSinceMs());
      default -> answer;
    };
  }

  private Answer.Changes.Entry opened(Answer.Changes.Entry entry) {
    byte[] json =
        needsOpening(entry.json()) ? envelopes.open("the variable", entry.json()) : entry.json();
    return new Answer.Changes.Entry(
        json, entry.cursor(), entry.restarted(), entry.copied(), entry.causedByMessage());
  }

  private boolean needsOpening(byte[] stored) {
    return envelopes.areSecret() && Envelopes.isSealed(stored) || ValueReference.is(stored);
  }

  private Schedule shown(Schedule schedule) {
    return Envelopes.isSealed(schedule.input())
        ? schedule.withInput(ProtocolClient.bytes(envelopes.show(Payloads.text(schedule.input()))))
        : schedule;
  }

  private HistoryPage shown(HistoryPage page) {
    return new HistoryPage(
        page.entries().stream()
            .map(entry ->
                new HistoryEntry(
                    entry.branch(),
                    entry.position(),
                    entry.time(),
                    entry.kind(),
                    entry.name(),
                    envelopes.show(entry.value()),
                    entry.term(),
                    entry.key(),
                    envelopes.show(entry.input())))
            .toList(),
        page.nextPageToken());
  }

  private RunMatches shown(RunMatches page) {
    return new RunMatches(
        page.matches().stream()
            .map(match ->
                new RunMatches.Match(
                    shown(envelopes, match.run()),
                    match.parent(),
                    envelopes.showText(match.failure()),
                    match.values()))
            .toList(),
        page.nextPageToken(),
        page.total(),
        page.examined(),
        page.index(),
        page.failures(),
        page.groups());
  }

  /** Prepares a run's description for display, decrypting the values that the codec can. */
  public static RunDescription shown(Envelopes envelopes, RunDescription run) {
    Map<String, String> variables = new LinkedHashMap<>();
    run.variables().forEach((name, json) -> variables.put(name, envelopes.show(json)));
    return new RunDescription(
        shown(envelopes, run.summary()),
        envelopes.show(run.input()),
        run.result() == null ? null : envelopes.show(run.result()),
        run.failureType(),
        text(envelopes, run.failureMessage()),
        variables,
        run.journal().stream()
            .map(each ->
                new RunDescription.Checkpoint(
                    each.position(),
                    each.kind(),
                    each.name(),
                    envelopes.show(each.value()),
                    each.term()))
            .toList(),
        text(envelopes, run.problem()),
        text(envelopes, run.failureTrace()),
        run.activities().stream().map(each -> shown(envelopes, each)).toList(),
        run.headers(),
        run.previous(),
        run.divergences().stream()
            .map(each ->
                new RunDivergence(each.node(), each.at(), shownProblem(envelopes, each.problem())))
            .toList(),
        run.signals(),
        run.parent(),
        run.owner(),
        run.actions());
  }

  private static @Nullable String text(Envelopes envelopes, @Nullable String text) {
    return text == null ? null : envelopes.showText(text);
  }

  private static RunSummary shown(Envelopes envelopes, RunSummary run) {
    RunActivity activity = run.activity();
    return activity == null
        ? run
        : new RunSummary(
            run.workflowId(),
            run.run(),
            run.type(),
            run.version(),
            run.status(),
            run.startedAt(),
            run.endedAt(),
            run.checkpoints(),
            shown(envelopes, activity),
            run.successor());
  }

  private static RunActivity shown(Envelopes envelopes, RunActivity activity) {
    return new RunActivity(
        activity.branch(),
        activity.kind(),
        activity.name(),
        activity.attempt(),
        activity.since(),
        activity.until(),
        activity.node(),
        activity.failingSince(),
        envelopes.showText(activity.error()),
        activity.reportedAt(),
        activity.reported() == null ? null : envelopes.show(activity.reported()));
  }

  private static @Nullable RunProblem shown(Envelopes envelopes, @Nullable RunProblem problem) {
    return problem == null ? null : shownProblem(envelopes, problem);
  }

  private static RunProblem shownProblem(Envelopes envelopes, RunProblem problem) {
    return new RunProblem(
        problem.kind(),
        envelopes.showText(problem.message()),
        problem.position(),
        envelopes.showText(problem.expected()),
        envelopes.showText(problem.actual()),
        problem.line(),
        problem.stack());
  }
}
