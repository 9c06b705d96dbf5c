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
  private static final int DELAY_FACTOR = 10;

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
    try (InputStream stream = get("events?" + events)) {
      byte[] buffer = new byte[8_192];
      while (stream.read(buffer) >= 0 && !closed) {}
    } catch (IOException e) {
      if (!closed) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private void reload(String path, long minReloadMs) {
    while (!closed) {
      long startNanos = System.nanoTime();
      try (InputStream response = get(path)) {
        response.transferTo(OutputStream.nullOutputStream());
      } catch (IOException e) {
        if (!closed) {
          throw new UncheckedIOException(e);
        }
      }
      LockSupport.parkNanos(
          Math.max(
              TimeUnit.MILLISECONDS.toNanos(minReloadMs),
              DELAY_FACTOR * (System.nanoTime() - startNanos)));
    }
  }

  private InputStream get(String path) throws IOException {
    try {
      HttpResponse<InputStream> response =
          HTTP.send(
              HttpRequest.newBuilder(api.resolve(path)).build(), BodyHandlers.ofInputStream());
      if (response.statusCode() != 200) {
        throw new IOException(path + " was answered with " + response.statusCode());
      }
      return response.body();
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
