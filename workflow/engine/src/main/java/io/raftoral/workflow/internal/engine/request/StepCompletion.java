package io.raftoral.workflow.internal.engine.request;

import com.google.protobuf.ByteString;
import io.raftoral.proto.v1.WorkflowProto.SuppliedResult;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.internal.engine.cluster.ClusterCapabilities;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.lifecycle.Runs;
import io.raftoral.workflow.internal.engine.replica.ResultOffers;
import io.raftoral.workflow.internal.engine.state.model.RequestFingerprint;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.payload.DecodingErrors;
import io.raftoral.workflow.internal.payload.MessageHash;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Request.CompleteStep.Response;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Executes one attempt of a request that completes a step, on the run's owner. It finds the waiting
 * call, and {@linkplain ResultOffers offers} the result to the thread that waits there. A preview
 * takes the same path, so it refuses what the completion would refuse.
 */
record StepCompletion(
    EngineConfig config,
    ClusterCapabilities capabilities,
    StateReader reader,
    Request.CompleteStep request) {

  CompletableFuture<Answer> execute(Runs runs) {
    String id = request.workflowId();
    RunInfo.checkId(id);
    Commands.checkName("the id of a request", request.requestId());

    byte[] json = open(request.json());
    int max = config.limits().maxPayloadBytes();
    if (json.length > max) {
      throw new LimitExceededException(
          "the result has "
              + json.length
              + " bytes, which exceeds the payload limit of "
              + max
              + " bytes");
    }
    RunInfo run = reader.info(id);
    RunHead head = run == null ? null : reader.headOrNull(run.slot(), run.run());
    if (run == null || head == null) {
      throw RequestErrors.unknownWorkflow(id);
    }
    // Read the journal first: an earlier attempt of this request may be applied in between.
    WaitingCalls waiting = WaitingCalls.read(reader, runs, run);
    StateReader.RequestState earlier = reader.request(run, request.requestId());
    if (earlier.known()) {
      return CompletableFuture.completedFuture(repeat(earlier, json));
    }
    if (request.run() != Request.Command.ANY_RUN && request.run() != run.run()) {
      throw RequestErrors.runReplaced(id);
    }
    if (head.status().ended()) {
      throw RequestErrors.runEnded(id);
    }
    boolean asksThread = !request.isLookup() || request.isPreview();
    if (asksThread && isPaused(run.type())) {
      // The activities do not show the hold while the run replays, or records this very request.
      waiting.steps().branchAt(request.at()).ifPresent(at -> waiting.addHeld(at, request.step()));
    }
    WaitingCalls.Call call = findCall(waiting.calls());
    if (call.isHeld()) {
      capabilities.requireFormat(Format.ELEVENTH, "completing a step that a pause holds");
    }
    if (!asksThread) {
      return CompletableFuture.completedFuture(
          answer(new Response(false, run.run(), call.location(), false)));
    }
    if (runs.cannotExecute(run) || runs.state(run.run()) == RunReplica.State.BLOCKED) {
      throw refusal("the run is blocked or held, so its code cannot check the result");
    }
    ResultOffers.Offer offer =
        new ResultOffers.Offer(
            run.run(),
            call.branch(),
            call.position(),
            SuppliedResult.newBuilder()
                .setRequestId(request.requestId())
                .setBy(Commands.storedRequester(request.by()))
                .setEffect(request.step())
                .setAt(request.at())
                .setValue(ByteString.copyFrom(json))
                .setValueHash(call.isHeld() ? fingerprint().summary() : 0)
                .build(),
            request.isPreview());
    runs.offerResult(offer, run, head.isAsleep());
    return offer
        .end()
        .handle((recorded, failure) -> {
          String problem =
              failure instanceof PayloadException wrongType
                  ? DecodingErrors.forSender(wrongType, config.envelopes(), request.json())
                  : null;
          if (problem == null && recorded.isEmpty()) {
            throw unconfirmed();
          }
          if (request.isPreview()) {
            return answer(
                new Response(
                    false, run.run(), call.location(), false, offer.resultType(), problem));
          }
          if (problem != null) {
            throw refusal(problem);
          }
          return completed(recorded.orElseThrow());
        });
  }

  /** Responds to a request whose ID is known. */
  private Answer repeat(StateReader.RequestState earlier, byte[] json) {
    RunInfo run = reader.info(request.workflowId(), earlier.run());
    SuppliedResult recorded =
        run == null ? null : new FailedSteps(reader, run).supplied.get(request.requestId());
    if (earlier.fingerprint().differsFrom(RequestFingerprint.of(Request.CompleteStep.KIND))
        || recorded != null
            && !(recorded.getEffect().equals(request.step())
                && (request.at().isEmpty() || request.at().equals(recorded.getAt()))
                && hasValue(recorded, json))) {
      throw new RefusedException(
          RefusedException.Code.ID_IN_USE,
          request.shown()
              + " was refused: the id was already used for a different request; use a unique id for each request");
    }
    return completed(recorded);
  }

  private boolean hasValue(SuppliedResult recorded, byte[] json) {
    return recorded.getValue().isEmpty()
        ? !new RequestFingerprint(recorded.getValueHash(), MessageHash.NONE)
            .summaryDiffersFrom(fingerprint())
        : !MessageHash.of(open(recorded.getValue().toByteArray()))
            .differsFrom(MessageHash.of(json));
  }

  private RequestFingerprint fingerprint() {
    return RequestFingerprint.of(false, request.step(), request.json());
  }

  private WaitingCalls.Call findCall(List<WaitingCalls.Call> waiting) {
    List<WaitingCalls.Call> matching =
        waiting.stream()
            .filter(call -> call.name().equals(request.step()))
            .filter(call -> request.at().isEmpty() || call.location().equals(request.at()))
            .toList();
    if (matching.size() > 1) {
      throw refusal(
          matching.size()
              + " calls of this step wait, so name one by its position (--at): "
              + describe(matching)
              + ". raftoral workflow history shows their keys and inputs");
    }
    if (matching.isEmpty()) {
      throw refusal(
          "no such call waits for a retry, or is held by a pause. It may have started another attempt, be queued for one, or have ended"
              + (waiting.isEmpty()
                  ? "; raftoral workflow describe shows what the run is doing"
                  : "; these calls wait: " + describe(waiting)));
    }
    return matching.getFirst();
  }

  private boolean isPaused(String type) {
    return reader.pausedTypes(0).stream().anyMatch(paused -> paused.name().equals(type));
  }

  private static String describe(List<WaitingCalls.Call> calls) {
    return String.join(
            ", ",
            calls.stream()
                .limit(StepCommands.MAX_NAMED_STEPS)
                .map(call -> call.name() + " at " + call.location())
                .toList())
        + (calls.size() > StepCommands.MAX_NAMED_STEPS ? " and others" : "");
  }

  private byte[] open(byte[] stored) {
    return RequestValues.open(config.envelopes(), "the result of step " + request.step(), stored);
  }

  private RefusedException refusal(String reason) {
    return RequestErrors.badRequest(
        "step "
            + request.step()
            + (request.at().isEmpty() ? "" : " at " + request.at())
            + " of \""
            + request.workflowId()
            + "\" was not completed: "
            + reason);
  }

  /** Makes the router try again. The thread may have taken the offer just before it expired. */
  private RefusedException unconfirmed() {
    if (request.isPreview()) {
      return new RefusedException(
          RefusedException.Code.UNAVAILABLE, "the run has not checked the result yet");
    }
    String message = "the run has not recorded the result yet";
    RefusedException retry = new RefusedException(RefusedException.Code.UNAVAILABLE, message);
    retry.initCause(new RequestOutcomeUnknownException(message));
    return retry;
  }

  private Answer completed(@Nullable SuppliedResult recorded) {
    return answer(
        new Response(true, request.run(), request.at(), recorded != null && recorded.getInDoubt()));
  }

  private static Answer answer(Response response) {
    return new Answer.Answered(
        Payloads.ofRequests().encode("a response", Response.class, response));
  }
}
