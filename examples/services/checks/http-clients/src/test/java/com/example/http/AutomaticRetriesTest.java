package com.example.http;

import static com.example.http.FailingServer.BODY;
import static com.example.http.FailingServer.Failure.CLOSE;
import static com.example.http.FailingServer.Failure.RESET;
import static com.example.http.FailingServer.Failure.STATUS_408;
import static com.example.http.FailingServer.Failure.STATUS_429;
import static com.example.http.FailingServer.Failure.STATUS_503;
import static com.example.http.FailingServer.Failure.STATUS_503_RETRY_NOW;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import com.example.http.FailingServer.Failure;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.EnumSet;
import java.util.Set;
import okhttp3.MediaType;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.RequestBody;
import okio.BufferedSink;
import org.apache.hc.client5.http.classic.methods.HttpPost;
import org.apache.hc.client5.http.impl.classic.CloseableHttpClient;
import org.apache.hc.client5.http.impl.classic.HttpClients;
import org.apache.hc.core5.http.HttpResponse;
import org.apache.hc.core5.http.io.entity.StringEntity;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.http.client.JdkClientHttpRequestFactory;
import org.springframework.web.client.RestClient;
import reactor.core.publisher.Mono;
import reactor.netty.ByteBufMono;

/** Checks the table of HTTP clients in docs/calling-services.md. */
@Timeout(120)
class AutomaticRetriesTest {
  /** Makes one call of a client's API, and returns the response's status. */
  private interface Post {
    int send(URI uri) throws Exception;
  }

  @Test
  void theJdkClientRepeatsNoPost() throws Exception {
    try (HttpClient client = HttpClient.newHttpClient()) {
      assertRepeatsAfter(jdk(client));
    }
  }

  @Test
  void httpUrlConnectionRepeatsAPostUnlessItIsStreamed() throws Exception {
    assertRepeatsAfter(urlConnection(false), RESET, CLOSE);
    assertRepeatsAfter(urlConnection(true));
  }

  @Test
  void okHttpRepeatsAPostUnlessItsBodyIsOneShot() throws Exception {
    assertRepeatsAfter(
        okHttp(new OkHttpClient(), false), RESET, CLOSE, STATUS_408, STATUS_503_RETRY_NOW);
    assertRepeatsAfter(okHttp(new OkHttpClient(), true));
  }

  @Test
  void disablingOkHttpsRetriesIsNotEnough() throws Exception {
    OkHttpClient client = new OkHttpClient.Builder().retryOnConnectionFailure(false).build();

    assertRepeatsAfter(okHttp(client, false), STATUS_503_RETRY_NOW);
  }

  @Test
  void apacheRepeatsAPostUnlessItsRetriesAreDisabled() throws Exception {
    try (var standard = HttpClients.createDefault();
        var once = HttpClients.custom().disableAutomaticRetries().build()) {
      assertRepeatsAfter(apache(standard), STATUS_429, STATUS_503, STATUS_503_RETRY_NOW);
      assertRepeatsAfter(apache(once));
    }
  }

  @Test
  void reactorNettyRepeatsNoPostThatItHasSent() throws Exception {
    assertRepeatsAfter(reactorNetty());
  }

  @Test
  void restClientInheritsTheRetriesOfApacheOnTheClassPath() throws Exception {
    assertRepeatsAfter(spring(RestClient.create()), STATUS_429, STATUS_503, STATUS_503_RETRY_NOW);
    assertRepeatsAfter(
        spring(RestClient.builder().requestFactory(new JdkClientHttpRequestFactory()).build()));
  }

  @Test
  void theSettingsTurnOffRedirects() throws Exception {
    try (HttpClient jdk = HttpClient.newHttpClient();
        var standard = HttpClients.createDefault();
        var direct = HttpClients.custom().disableRedirectHandling().build()) {
      assertFollowsRedirect(false, jdk(jdk));
      assertFollowsRedirect(false, reactorNetty());
      assertFollowsRedirect(true, urlConnection(false));
      assertFollowsRedirect(false, urlConnection(true));
      assertFollowsRedirect(true, okHttp(new OkHttpClient(), true));
      assertFollowsRedirect(
          false, okHttp(new OkHttpClient.Builder().followRedirects(false).build(), true));
      assertFollowsRedirect(true, apache(standard));
      assertFollowsRedirect(false, apache(direct));
      assertFollowsRedirect(
          false,
          spring(RestClient.builder().requestFactory(new JdkClientHttpRequestFactory()).build()));
    }
  }

  private static void assertFollowsRedirect(boolean follows, Post post) throws Exception {
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.getRequestBody().readAllBytes();
            exchange.getResponseHeaders().add("Location", "/sent");
            exchange.sendResponseHeaders(
                exchange.getRequestMethod().equals("POST") ? 303 : 200, -1);
          }
        });
    server.start();
    try {
      URI uri = URI.create("http://127.0.0.1:" + server.getAddress().getPort() + "/mail");
      assertEquals(follows ? 200 : 303, post.send(uri));
    } finally {
      server.stop(0);
    }
  }

  private static Post jdk(HttpClient client) {
    return uri ->
        client
            .send(
                HttpRequest.newBuilder(uri).POST(BodyPublishers.ofString(BODY)).build(),
                BodyHandlers.discarding())
            .statusCode();
  }

  private static Post reactorNetty() {
    var client = reactor.netty.http.client.HttpClient.create();
    return uri ->
        client
            .post()
            .uri(uri)
            .send(ByteBufMono.fromString(Mono.just(BODY)))
            .responseSingle((response, body) -> body.then(Mono.just(response.status().code())))
            .block();
  }

  private static void assertRepeatsAfter(Post post, Failure... expected) throws Exception {
    Set<Failure> repeated = EnumSet.noneOf(Failure.class);
    for (Failure failure : Failure.values()) {
      try (FailingServer server = new FailingServer(failure)) {
        assertEquals(200, post.send(server.uri()));
        int status;
        try {
          status = post.send(server.uri());
        } catch (IOException | RuntimeException reported) {
          status = -1;
        }
        if (server.requests() > 2) {
          repeated.add(failure);
        } else {
          assertEquals(2, server.requests(), "requests with " + failure);
          assertNotEquals(200, status, "status after " + failure);
        }
      }
    }
    assertEquals(Set.of(expected), repeated);
  }

  private static Post urlConnection(boolean streamed) {
    return uri -> {
      var connection = (HttpURLConnection) uri.toURL().openConnection();
      connection.setDoOutput(true);
      if (streamed) {
        connection.setFixedLengthStreamingMode(BODY.length());
        connection.setInstanceFollowRedirects(false);
      }
      try (var out = connection.getOutputStream()) {
        out.write(BODY.getBytes(US_ASCII));
      }
      return connection.getResponseCode();
    };
  }

  private static Post okHttp(OkHttpClient client, boolean oneShot) {
    RequestBody body =
        new RequestBody() {
          @Override
          public MediaType contentType() {
            return MediaType.get("text/plain");
          }

          @Override
          public long contentLength() {
            return BODY.length();
          }

          @Override
          public void writeTo(BufferedSink sink) throws IOException {
            sink.writeUtf8(BODY);
          }

          @Override
          public boolean isOneShot() {
            return oneShot;
          }
        };
    return uri -> {
      Request request = new Request.Builder().url(uri.toURL()).post(body).build();
      try (var response = client.newCall(request).execute()) {
        return response.code();
      }
    };
  }

  private static Post apache(CloseableHttpClient client) {
    return uri -> {
      HttpPost request = new HttpPost(uri);
      request.setEntity(new StringEntity(BODY));
      return client.execute(request, HttpResponse::getCode);
    };
  }

  private static Post spring(RestClient client) {
    return uri ->
        client.post().uri(uri).body(BODY).retrieve().toBodilessEntity().getStatusCode().value();
  }
}
