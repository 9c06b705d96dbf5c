package io.raftoral.console.web;

import io.raftoral.console.web.Problem.ProblemException;
import io.raftoral.transport.http.HttpAnswer;
import io.raftoral.transport.http.HttpRequest;
import io.raftoral.transport.http.HttpServer;
import io.raftoral.workflow.internal.support.Sha256;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Serves the console's static files from the class path. They contain no cluster data, so they need
 * no authentication. The page loads no external resources, and cannot be framed.
 */
public final class Page implements HttpServer.Handler {
  /** Excludes parent directories and hidden files. */
  private static final Pattern NAME =
      Pattern.compile("(?:[A-Za-z0-9_-][A-Za-z0-9._-]*/)*[A-Za-z0-9_-][A-Za-z0-9._-]*");

  private static final Map<String, String> TYPES =
      Map.of(
          "html", "text/html; charset=utf-8",
          "js", "text/javascript; charset=utf-8",
          "css", "text/css; charset=utf-8",
          "svg", "image/svg+xml",
          "png", "image/png",
          "woff2", "font/woff2",
          "json", "application/json",
          "webmanifest", "application/manifest+json");

  private static final Map<String, String> HEADERS =
      Map.of(
          "Cache-Control", "no-cache",
          "Content-Security-Policy",
              "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; font-src 'self'; connect-src 'self';"
                  + " manifest-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
                  + " require-trusted-types-for 'script'",
          "X-Content-Type-Options", "nosniff",
          "Referrer-Policy", "no-referrer",
          "Cross-Origin-Opener-Policy", "same-origin",
          "Cross-Origin-Resource-Policy", "same-origin");

  private final Class<?> beside;
  private final String directory;
  private final Map<String, Optional<File>> files = new ConcurrentHashMap<>();

  private record File(byte[] bytes, String type, String tag) {}

  /** Serves the resources in a directory beside a class. */
  public Page(Class<?> beside, String directory) {
    this.beside = beside;
    this.directory = directory;
  }

  @Override
  public HttpAnswer handle(HttpRequest request) {
    if (!request.method().equals("GET") && !request.method().equals("HEAD")) {
      throw new ProblemException(405, "BAD_REQUEST", "static files support only GET and HEAD");
    }
    String name = request.path().equals("/") ? "index.html" : request.path().substring(1);
    File file = NAME.matcher(name).matches() ? find(name) : null;
    if (file == null) {
      throw ProblemException.notFound(
          "the console has no page " + request.path() + ": its start page is /");
    }
    Map<String, String> headers = Map.of("Content-Type", file.type(), "ETag", file.tag());
    HttpAnswer.Whole body = new HttpAnswer.Whole(file.bytes());
    return (file.tag().equals(request.header("If-None-Match"))
            ? new HttpAnswer(304, Map.of("ETag", file.tag()), new HttpAnswer.Whole(new byte[0]))
            : new HttpAnswer(200, headers, body))
        .withHeaders(HEADERS);
  }

  /** Caches only files that exist, because clients can request any number of other names. */
  private @Nullable File find(String name) {
    Optional<File> cachedFile = files.get(name);
    if (cachedFile == null) {
      cachedFile = read(name);
      if (cachedFile.isPresent()) {
        files.put(name, cachedFile);
      }
    }
    return cachedFile.orElse(null);
  }

  private Optional<File> read(String name) {
    String type = TYPES.get(name.substring(name.lastIndexOf('.') + 1));
    if (type == null) {
      return Optional.empty();
    }
    try (InputStream in = beside.getResourceAsStream(directory + "/" + name)) {
      if (in == null) {
        return Optional.empty();
      }
      byte[] bytes = in.readAllBytes();
      String digest = Sha256.hex(bytes).substring(0, 32);
      return Optional.of(new File(bytes, type, '"' + digest + '"'));
    } catch (IOException e) {
      throw new IllegalStateException("the page's file " + name + " cannot be read", e);
    }
  }
}
