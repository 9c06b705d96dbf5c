package io.raftoral.benchmarks.load;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Simulates an open console page: subscribes to its event stream and keeps reloading its data, as
 * the real page does when the cluster is under load.
 */
public final class OpenPage implements AutoCloseable {
  /** The delay between reloads, as a multiple of the last reload's duration. */
  private static final int SHARE = 10;

  /** Shared by all pages, to keep the client's overhead out of the measurement. */
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private final URI api;
  private final List<Thread> threads = new ArrayList<>();
  private volatile boolean closed;

  /** The query of a page's event stream, and the API paths that the page reloads. */
  public record View(String events, long minReloadMs, List<String> paths) {}

  public OpenPage(String consoleUrl, View view) {
    api = URI.create(consoleUrl + "/api/v1/");
    threads.add(Thread.startVirtualThread(() -> listen(view.events())));
    for (String path : view.paths()) {
      threads.add(Thread.startVirtualThread(() -> reload(path, view.minReloadMs())));
    }
  }

  private void listen(String events) {
    try (InputStream stream = ask("events?" + events)) {
      byte[] part = new byte[8_192];
      while (stream.read(part) >= 0 && !closed) {}
    } catch (IOException e) {
      if (!closed) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private void reload(String path, long minReloadMs) {
    while (!closed) {
      long begun = System.nanoTime();
      try (InputStream answer = ask(path)) {
        answer.transferTo(OutputStream.nullOutputStream());
      } catch (IOException e) {
        if (!closed) {
          throw new UncheckedIOException(e);
        }
      }
      LockSupport.parkNanos(
          Math.max(
              TimeUnit.MILLISECONDS.toNanos(minReloadMs), SHARE * (System.nanoTime() - begun)));
    }
  }

  private InputStream ask(String path) throws IOException {
    try {
      HttpResponse<InputStream> answer =
          HTTP.send(
              HttpRequest.newBuilder(api.resolve(path)).build(), BodyHandlers.ofInputStream());
      if (answer.statusCode() != 200) {
        throw new IOException(path + " was answered with " + answer.statusCode());
      }
      return answer.body();
    } catch (InterruptedException e) {
      throw new IOException("the page was closed", e);
    }
  }

  @Override
  public void close() {
    closed = true;
    threads.forEach(Thread::interrupt);
  }
}
