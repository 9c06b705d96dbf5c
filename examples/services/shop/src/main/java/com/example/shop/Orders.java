package com.example.shop;

import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.StillRunningException;
import io.raftoral.workflow.TypedRun;
import io.raftoral.workflow.WorkflowFailedException;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/** Starts one run per order ID. A repeated request on any instance finds the existing run. */
@RestController
class Orders {
  private final RaftoralClient client;

  Orders(RaftoralClient client) {
    this.client = client;
  }

  @PutMapping("/orders/{id}")
  String order(@PathVariable String id, @RequestParam int cents) {
    return start(id, cents).result();
  }

  /** Returns once the order is durable. {@link OrderEvents} reports its progress. */
  @PutMapping(path = "/orders/{id}", headers = "Prefer=respond-async")
  ResponseEntity<Void> place(@PathVariable String id, @RequestParam int cents) {
    start(id, cents);
    return ResponseEntity.accepted().build();
  }

  @GetMapping("/orders/{id}")
  String status(@PathVariable String id) {
    return client.find(Checkout.class, id).query(Checkout::status);
  }

  private TypedRun<Checkout, String> start(String id, int cents) {
    if (cents <= 0) {
      throw new ResponseStatusException(HttpStatus.BAD_REQUEST, "the price must be positive");
    }
    return client.start(Checkout::run, id, id, cents);
  }

  /** Resending an order is safe, whatever the outcome of the first attempt. */
  @ExceptionHandler({
    NodeStoppedException.class,
    RequestOutcomeUnknownException.class,
    StillRunningException.class
  })
  ResponseEntity<String> tryAgain(RaftoralException e) {
    return ResponseEntity.status(HttpStatus.SERVICE_UNAVAILABLE).body(e.getMessage());
  }

  /** Responds with 503 only if a retry can succeed. */
  @ExceptionHandler
  ResponseEntity<String> refused(RefusedException e) {
    HttpStatus status =
        switch (e.code()) {
          case UNKNOWN_WORKFLOW -> HttpStatus.NOT_FOUND;
          case ID_IN_USE, RUN_ENDED -> HttpStatus.CONFLICT;
          case BAD_REQUEST -> HttpStatus.BAD_REQUEST;
          default ->
              e.retryable() ? HttpStatus.SERVICE_UNAVAILABLE : HttpStatus.INTERNAL_SERVER_ERROR;
        };
    return ResponseEntity.status(status).body(e.getMessage());
  }

  /** The order was declined or cancelled. Resending it gives the same response. */
  @ExceptionHandler
  ResponseEntity<String> ended(WorkflowFailedException e) {
    return ResponseEntity.status(HttpStatus.CONFLICT).body(e.getMessage());
  }
}
