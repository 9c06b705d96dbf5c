package com.example.agent;

import com.example.agent.SupportAgent.Refund;
import io.raftoral.agents.AnswerPart;
import io.raftoral.agents.AnswerStream;
import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.StillRunningException;
import io.raftoral.workflow.UpdateFailedException;
import io.raftoral.workflow.WorkflowFailedException;
import java.time.Duration;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Schedulers;

/**
 * Starts one run per question ID. A repeated request finds the existing run. A real service must
 * take the customer from the login, and accept approvals only from its staff.
 */
@RestController
class Questions {
  /** How long a request waits for the result. It is short, because an approval can take days. */
  private static final Duration RESULT_TIMEOUT = Duration.ofSeconds(2);

  private final RaftoralClient client;

  Questions(RaftoralClient client) {
    this.client = client;
  }

  @PutMapping("/questions/{id}")
  String ask(
      @PathVariable String id, @RequestParam String customer, @RequestParam String question) {
    return client.start(SupportAgent::run, id, customer, question).result(RESULT_TIMEOUT);
  }

  /** Streams the agent's response as server-sent events. */
  @GetMapping(path = "/questions/{id}/answer", produces = MediaType.TEXT_EVENT_STREAM_VALUE)
  Flux<AnswerPart> answer(@PathVariable String id) {
    return Flux.fromStream(() -> AnswerStream.of(client, id))
        .subscribeOn(Schedulers.boundedElastic());
  }

  @GetMapping("/questions/{id}/pending-refund")
  ResponseEntity<Refund> pendingRefund(@PathVariable String id) {
    return ResponseEntity.ofNullable(
        client.find(SupportAgent.class, id).query(SupportAgent::pending));
  }

  /** The approver repeats the order and the amount, so that no other refund can be approved. */
  @PostMapping("/questions/{id}/approvals/{order}")
  void approve(@PathVariable String id, @PathVariable String order, @RequestParam int cents) {
    client.find(SupportAgent.class, id).update(SupportAgent::approve, new Refund(order, cents));
  }

  @ExceptionHandler
  @ResponseStatus(HttpStatus.ACCEPTED)
  String stillRunning(StillRunningException later) {
    return "the agent is still at it: ask again";
  }

  /** Handles failures such as an exhausted budget or an unknown model. */
  @ExceptionHandler
  @ResponseStatus(HttpStatus.BAD_GATEWAY)
  String failed(WorkflowFailedException failed) {
    return failed.getMessage();
  }

  @ExceptionHandler
  @ResponseStatus(HttpStatus.CONFLICT)
  String notPending(UpdateFailedException rejected) {
    return rejected.failureMessage();
  }

  @ExceptionHandler({NodeStoppedException.class, RequestOutcomeUnknownException.class})
  @ResponseStatus(HttpStatus.SERVICE_UNAVAILABLE)
  String tryAgain(RaftoralException unknown) {
    return unknown.getMessage();
  }

  @ExceptionHandler
  ResponseEntity<String> refused(RefusedException refused) {
    HttpStatus status = refused.retryable() ? HttpStatus.SERVICE_UNAVAILABLE : HttpStatus.CONFLICT;
    return ResponseEntity.status(status).body(refused.getMessage());
  }
}
