package com.example.libraries.hosts;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.vertx.core.Vertx;
import io.vertx.core.json.Json;
import java.io.InputStream;
import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks that Vert.x, the HTTP server of Quarkus, still works with Raftoral on the class path. */
class QuarkusTest {
  @Test
  void theHostsHttpServerStillWorks() throws Exception {
    Vertx vertx = Vertx.vertx();
    try {
      int port =
          vertx
              .createHttpServer()
              .requestHandler(request -> request.response().end(Json.encode(List.of(42))))
              .listen(0, "127.0.0.1")
              .toCompletionStage()
              .toCompletableFuture()
              .join()
              .actualPort();
      try (InputStream response = URI.create("http://127.0.0.1:" + port).toURL().openStream()) {
        assertEquals("[42]", new String(response.readAllBytes(), UTF_8));
      }
    } finally {
      vertx.close();
    }
  }
}
