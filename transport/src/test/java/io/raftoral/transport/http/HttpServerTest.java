package io.raftoral.transport.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.transport.LeakWatch;
import io.raftoral.transport.TransportException;
import io.raftoral.transport.testing.TestAuthority;
import io.raftoral.transport.tls.TlsContext;
import io.raftoral.transport.tls.TlsSockets;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.SocketFactory;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocketFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the HTTP server's limits, pipelining and streaming with raw sockets. */
@Timeout(120)
@ExtendWith(LeakWatch.class)
@ParameterizedClass(name = "TLS: {0}")
@ValueSource(booleans = {false, true})
class HttpServerTest {
  private static final Duration SHORT = Duration.ofMillis(300);
  private static final Duration NEVER = Duration.ofHours(1);

  private static TlsContext serverTls;
  private static SSLSocketFactory tlsSockets;

  private final boolean tls;
  private HttpServer server;

  HttpServerTest(boolean tls) {
    this.tls = tls;
    server =
        startServer(
            HttpServer.Limits.DEFAULTS,
            request -> text(request.method() + " " + request.path() + " " + request.body().length));
  }

  @BeforeAll
  static void issueCertificates(@TempDir Path directory) throws Exception {
    TestAuthority authority = new TestAuthority(directory);
    serverTls = TlsContext.ofHost(authority.issueServer("server"));
    tlsSockets = TlsSockets.ofHost(authority.issueFor("client", "client.example.com"));
  }

  private HttpServer startServer(HttpServer.Limits limits, HttpServer.Handler handler) {
    return new HttpServer(
        "test-http", "127.0.0.1", 0, tls ? serverTls::httpsEngine : null, handler, limits);
  }

  private static HttpServer.Limits limits(Duration idleTimeout, Duration writeTimeout) {
    return new HttpServer.Limits(10, 1_000, 2_000, 10_000, idleTimeout, writeTimeout);
  }

  private static HttpAnswer text(String text) {
    return new HttpAnswer(
        200,
        Map.of("Content-Type", "text/plain"),
        new HttpAnswer.Whole(text.getBytes(StandardCharsets.UTF_8)));
  }

  private void restartServer(HttpServer.Limits limits, HttpServer.Handler handler) {
    server.close();
    server = startServer(limits, handler);
  }

  @AfterEach
  void close() {
    server.close();
  }

  /** A client that sends raw bytes. */
  private final class Client implements AutoCloseable {
    final Socket socket;

    Client() throws IOException {
      socket =
          (tls ? tlsSockets : SocketFactory.getDefault())
              .createSocket(InetAddress.getLoopbackAddress(), server.port());
      socket.setSoTimeout(60_000);
      socket.setTcpNoDelay(true);
    }

    void send(String text) throws IOException {
      OutputStream out = socket.getOutputStream();
      out.write(text.getBytes(StandardCharsets.ISO_8859_1));
      out.flush();
    }

    /**
     * Reads until {@code end} has arrived. If the connection closes first, returns the input
     * followed by "(end)".
     */
    String readUntil(String end) throws IOException {
      StringBuilder read = new StringBuilder();
      InputStream in = socket.getInputStream();
      while (read.indexOf(end) < 0) {
        int next = in.read();
        if (next < 0) {
          return read + "(end)";
        }
        read.append((char) next);
      }
      return read.toString();
    }

    /** Checks that the server closes without a response, which may be during the handshake. */
    void assertClosedAfter(String text) throws IOException {
      try {
        send(text);
        assertThat(readUntil("never")).isEqualTo("(end)");
      } catch (SSLException | SocketException closed) {
        if (!tls) {
          throw closed;
        }
      }
    }

    @Override
    public void close() throws IOException {
      socket.close();
    }
  }

  @Test
  void handlesSplitAndPipelinedRequestsInOrder() throws IOException {
    try (Client client = new Client()) {
      for (int i = 0; i < 3; i++) {
        client.send("POST /a HTTP/1.1\r\nHost: x\r\nContent-Le");
        client.send("ngth: 6\r\n\r\nab");
        assertThat(client.socket.getInputStream().available()).isZero();
        client.send("cdef");
        assertThat(client.readUntil("POST /a 6")).startsWith("HTTP/1.1 200 OK");
      }
      client.send("GET /b HTTP/1.1\r\nHost: x\r\n\r\nGET /c HTTP/1.1\r\nHost: x\r\n\r\n");
      assertThat(client.readUntil("GET /c 0")).contains("GET /b 0");
      client.send(
          "HEAD /d HTTP/1.1\r\nHost: x\r\n\r\nGET /e HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
      assertThat(client.readUntil("never"))
          .contains("GET /e 0")
          .doesNotContain("HEAD /d 0")
          .endsWith("(end)");
    }
  }

  @Test
  void rejectsOversizedHeadersAndMalformedRequests() throws IOException {
    restartServer(limits(NEVER, NEVER), request -> text("fine"));
    Map<String, String> refusals =
        Map.of(
            "GET /" + "a".repeat(2_000) + " HTTP/1.1\r\nHost: x\r\n\r\n",
            "HTTP/1.1 414",
            "GET / HTTP/1.1\r\nHost: x\r\nA: " + "a".repeat(3_000) + "\r\n\r\n",
            "HTTP/1.1 431",
            "GET http://x/ HTTP/1.1\r\nHost: x\r\n\r\n",
            "HTTP/1.1 400",
            "nonsense\r\n\r\n",
            "HTTP/1.1 400");
    for (var refusal : refusals.entrySet()) {
      try (Client client = new Client()) {
        client.send(refusal.getKey());
        assertThat(client.readUntil("\r\n")).startsWith(refusal.getValue());
      }
    }
  }

  @Test
  void anIncompleteRequestTimesOut() throws IOException {
    restartServer(limits(SHORT, NEVER), request -> text("fine"));
    try (Client client = new Client()) {
      client.assertClosedAfter("GET / HTTP/1.1\r\nHost:");
    }
  }

  @Test
  void refusesClientsBeyondTheConnectionLimit() throws IOException {
    restartServer(
        new HttpServer.Limits(1, 1_000, 2_000, 10_000, NEVER, NEVER), request -> text("fine"));
    try (Client first = new Client()) {
      first.send("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
      first.readUntil("fine");
      try (Client second = new Client()) {
        if (tls) {
          second.assertClosedAfter("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
        } else {
          assertThat(second.readUntil("\r\n")).startsWith("HTTP/1.1 503");
        }
      }
    }
  }

  @Test
  void aSlowClientBlocksOnlyItsOwnWriter() throws IOException, InterruptedException {
    AtomicLong written = new AtomicLong();
    CountDownLatch writerStopped = new CountDownLatch(1);
    restartServer(
        limits(NEVER, SHORT),
        request ->
            request.path().equals("/quick")
                ? text("fine")
                : new HttpAnswer(
                    200,
                    Map.of(),
                    new HttpAnswer.Streamed(sink -> {
                      try {
                        while (true) {
                          sink.write(new byte[10_000]);
                          written.addAndGet(10_000);
                        }
                      } finally {
                        writerStopped.countDown();
                      }
                    })));
    try (Client slow = new Client()) {
      slow.send("GET /endless HTTP/1.1\r\nHost: x\r\n\r\n");
      slow.readUntil("\r\n\r\n");
      try (Client quick = new Client()) {
        quick.send("GET /quick HTTP/1.1\r\nHost: x\r\n\r\n");
        assertThat(quick.readUntil("fine")).startsWith("HTTP/1.1 200");
      }
      // The writer fills the socket buffers, then blocks until the stall timeout.
      writerStopped.await();
      assertThat(written.get()).isLessThan(50_000_000);
    }
  }

  @Test
  void closingTheServerInterruptsRunningHandlers() throws IOException, InterruptedException {
    CountDownLatch handlerStarted = new CountDownLatch(1);
    CountDownLatch interrupted = new CountDownLatch(1);
    restartServer(
        HttpServer.Limits.DEFAULTS,
        request -> {
          handlerStarted.countDown();
          try {
            Thread.sleep(Duration.ofMinutes(5));
          } catch (InterruptedException e) {
            interrupted.countDown();
          }
          return text("late");
        });
    try (Client client = new Client()) {
      client.send("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
      handlerStarted.await();
      server.close();
      interrupted.await();
    }
  }

  /** An idle stream, which learns of a client disconnect only by being interrupted. */
  private static HttpAnswer idleStream(
      CountDownLatch handlerStarted, CountDownLatch streamInterrupted) {
    return new HttpAnswer(
        200,
        Map.of(),
        new HttpAnswer.Streamed(sink -> {
          handlerStarted.countDown();
          try {
            Thread.sleep(Duration.ofMinutes(5));
          } catch (InterruptedException e) {
            streamInterrupted.countDown();
          }
        }));
  }

  @Test
  void aClientDisconnectInterruptsAnIdleStream() throws IOException, InterruptedException {
    CountDownLatch handlerStarted = new CountDownLatch(1);
    CountDownLatch streamInterrupted = new CountDownLatch(1);
    restartServer(
        HttpServer.Limits.DEFAULTS, request -> idleStream(handlerStarted, streamInterrupted));
    try (Client client = new Client()) {
      client.send("GET /events HTTP/1.1\r\nHost: x\r\n\r\n");
      handlerStarted.await();
    }
    streamInterrupted.await();
  }

  @Test
  void aHeadRequestDoesNotStartTheStream() throws IOException {
    CountDownLatch handlerStarted = new CountDownLatch(1);
    restartServer(
        HttpServer.Limits.DEFAULTS,
        request ->
            request.path().equals("/events")
                ? idleStream(handlerStarted, new CountDownLatch(1))
                : text("fine"));
    try (Client client = new Client()) {
      client.send("HEAD /events HTTP/1.1\r\nHost: x\r\n\r\n");
      assertThat(client.readUntil("\r\n\r\n")).startsWith("HTTP/1.1 200");
      client.send("GET /next HTTP/1.1\r\nHost: x\r\n\r\n");
      assertThat(client.readUntil("fine")).startsWith("HTTP/1.1 200");
    }
    assertThat(handlerStarted.getCount()).isOne();
  }

  /** By default, nginx uses HTTP/1.0, and forwards a normally closed response as complete. */
  @Test
  void aTruncatedHttp10ResponseResetsTheConnection() throws IOException {
    restartServer(
        HttpServer.Limits.DEFAULTS,
        request ->
            new HttpAnswer(
                200,
                Map.of(),
                new HttpAnswer.Streamed(sink -> {
                  sink.write("one,two".getBytes(StandardCharsets.UTF_8));
                  if (request.path().equals("/broken")) {
                    throw new IllegalStateException("the rest cannot be had");
                  }
                })));
    for (String connection : new String[] {"close", "keep-alive"}) {
      try (Client client = new Client()) {
        client.send("GET /whole HTTP/1.0\r\nConnection: " + connection + "\r\n\r\n");
        assertThat(client.readUntil("never")).endsWith("one,two(end)");
      }
      try (Client client = new Client()) {
        client.send("GET /broken HTTP/1.0\r\nConnection: " + connection + "\r\n\r\n");
        assertThatThrownBy(() -> client.readUntil("never")).isInstanceOf(SocketException.class);
      }
    }
  }

  @Test
  void aPipelinedRequestWaitsForThePreviousResponse() throws IOException, InterruptedException {
    CountDownLatch handlerStarted = new CountDownLatch(1);
    CountDownLatch sent = new CountDownLatch(1);
    restartServer(
        HttpServer.Limits.DEFAULTS,
        request -> {
          if (request.path().equals("/first")) {
            handlerStarted.countDown();
            try {
              sent.await();
            } catch (InterruptedException e) {
              return text("interrupted");
            }
          }
          return text(request.path() + " " + new String(request.body(), StandardCharsets.UTF_8));
        });
    try (Client client = new Client()) {
      client.send("GET /first HTTP/1.1\r\nHost: x\r\n\r\n");
      handlerStarted.await();
      client.send("POST /second HTTP/1.1\r\nHost: x\r\nContent-Length: 4\r\n\r\nab");
      sent.countDown();
      client.readUntil("/first ");
      client.send("cd");
      client.readUntil("/second abcd");
    }
  }

  @Test
  void drainsAnOversizedBodyBeforeResponding() throws IOException {
    restartServer(
        new HttpServer.Limits(3, 1_000, 2_000, 10_000, NEVER, NEVER),
        request -> text(request.isTooLarge() ? "too large" : "fine " + request.body().length));
    String body = "a".repeat(5_000_000);
    for (String connection : new String[] {"keep-alive", "close"}) {
      try (Client client = new Client()) {
        client.send(
            "POST /a HTTP/1.1\r\nHost: x\r\nConnection: "
                + connection
                + "\r\nContent-Length: "
                + body.length()
                + "\r\n\r\n"
                + body);
        assertThat(client.readUntil("too large")).startsWith("HTTP/1.1 200");
        if (connection.equals("keep-alive")) {
          client.send("POST /b HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\nab");
          client.readUntil("fine 2");
        }
      }
    }
    try (Client client = new Client()) {
      client.send(
          "POST /a HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n4e20\r\n"
              + "a".repeat(20_000)
              + "\r\n0\r\n\r\n");
      client.readUntil("too large");
    }
    try (Client client = new Client()) {
      client.send(
          "POST /a HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: 20000\r\n\r\n");
      assertThat(client.readUntil("too large")).startsWith("HTTP/1.1 200");
    }
  }

  @Test
  void aBindFailureReportsTheAddress() {
    assertThatThrownBy(() ->
            new HttpServer("test-http", "127.0.0.1", server.port(), null, request -> text("fine")))
        .isInstanceOf(TransportException.class)
        .hasMessageContaining("127.0.0.1:" + server.port());
  }

  @Test
  void aPostThatFollowsAGetArrivesIntactHoweverItIsSplit() throws IOException {
    Semaphore sent = new Semaphore(0);
    restartServer(
        HttpServer.Limits.DEFAULTS,
        request -> {
          if (request.method().equals("GET")) {
            sent.acquireUninterruptibly();
            return text("first;");
          }
          return text(new String(request.body(), StandardCharsets.UTF_8) + ";");
        });
    Random random = new Random(1);
    try (Client client = new Client()) {
      for (int i = 0; i < 100; i++) {
        String body = random.ints(20).boxed().toList().toString();
        String post =
            "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
        client.send("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
        for (int from = 0, to; from < post.length(); from = to) {
          to = Math.min(post.length(), from + 1 + random.nextInt(60));
          client.send(post.substring(from, to));
        }
        sent.release();
        assertThat(client.readUntil(";")).endsWith("first;");
        assertThat(client.readUntil(";")).endsWith(body + ";");
      }
    } finally {
      sent.release();
    }
  }
}
