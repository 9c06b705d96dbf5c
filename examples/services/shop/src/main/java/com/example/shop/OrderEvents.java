package com.example.shop;

import static org.springframework.web.servlet.mvc.method.annotation.SseEmitter.event;

import io.raftoral.workflow.Change;
import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.WorkflowFailedException;
import java.io.IOException;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.servlet.mvc.method.annotation.SseEmitter;

/** Streams an order's status as server-sent events. A browser can resume on any instance. */
@RestController
class OrderEvents {
  /** Limits how long an idle stream outlives its browser, or delays a graceful shutdown. */
  private static final long STREAM_MS = 10_000;

  private final RaftoralClient client;

  OrderEvents(RaftoralClient client) {
    this.client = client;
  }

  @GetMapping("/orders/{id}/events")
  ResponseEntity<SseEmitter> events(
      @PathVariable String id,
      @RequestHeader(name = "Last-Event-ID", defaultValue = "") String cursor) {
    SseEmitter emitter = new SseEmitter(STREAM_MS);
    Runnable sender =
        () -> {
          try {
            send(id, cursor, emitter);
          } catch (IOException | NodeStoppedException | RequestOutcomeUnknownException e) {
            // The browser has left, or reconnects because it got no "end" event.
          } finally {
            emitter.complete();
          }
        };
    emitter.onTimeout(emitter::complete);
    emitter.onCompletion(Thread.startVirtualThread(sender)::interrupt);
    // Otherwise nginx buffers the events.
    return ResponseEntity.ok().header("X-Accel-Buffering", "no").body(emitter);
  }

  private void send(String id, String cursor, SseEmitter emitter) throws IOException {
    emitter.send(event().reconnectTime(500));
    try (var changes = client.find(Checkout.class, id).watch("status", String.class, cursor)) {
      for (var each = changes.iterator(); each.hasNext(); ) {
        Change<String> change = each.next();
        if (change.restarted()) {
          emitter.send(event().name("restarted").data(""));
        }
        emitter.send(event().id(change.cursor()).data(change.value()));
      }
      emitter.send(event().name("end").data("Checkout has finished."));
    } catch (WorkflowFailedException e) {
      emitter.send(event().name("end").data("The order ended as " + e.status() + "."));
    } catch (RefusedException e) {
      if (!e.retryable()) {
        emitter.send(event().name("end").data("This order cannot be tracked: " + e.code()));
      }
    }
  }
}
