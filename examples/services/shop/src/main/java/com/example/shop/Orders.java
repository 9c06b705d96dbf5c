package com.example.shop;

import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.StillRunningException;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Starts one run per order ID. A repeated request on any instance finds the existing run. */
@RestController
class Orders {
  private final RaftoralClient client;

  Orders(RaftoralClient client) {
    this.client = client;
  }

  @PutMapping("/orders/{id}")
  String order(@PathVariable String id, @RequestParam int cents) {
    return client.start(Checkout::run, id, id, cents).result();
  }

  /** Returns once the order is durable. {@link OrderEvents} reports its progress. */
  @PutMapping(path = "/orders/{id}", headers = "Prefer=respond-async")
  ResponseEntity<Void> place(@PathVariable String id, @RequestParam int cents) {
    client.start(Checkout::run, id, id, cents);
    return ResponseEntity.accepted().build();
  }

  @GetMapping("/orders/{id}")
  String status(@PathVariable String id) {
    return client.find(Checkout.class, id).query(Checkout::status);
  }

  /** Resending an order is safe, whatever the outcome of the first attempt. */
  @ExceptionHandler({
    NodeStoppedException.class,
    RefusedException.class,
    RequestOutcomeUnknownException.class,
    StillRunningException.class
  })
  ResponseEntity<String> failed(RaftoralException e) {
    boolean unknown =
        e instanceof RefusedException refused
            && refused.code() == RefusedException.Code.UNKNOWN_WORKFLOW;
    return ResponseEntity.status(unknown ? HttpStatus.NOT_FOUND : HttpStatus.SERVICE_UNAVAILABLE)
        .body(e.getMessage());
  }
}
