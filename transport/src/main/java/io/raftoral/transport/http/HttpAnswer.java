package io.raftoral.transport.http;

import java.io.IOException;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * An HTTP response.
 *
 * @param headers the headers by name, excluding those for body framing
 */
public record HttpAnswer(int status, Map<String, String> headers, Body body) {

  /** A response body, which is buffered or streamed. */
  public sealed interface Body {}

  /**
   * A fully buffered body.
   *
   * @param bytes must not be modified
   */
  public record Whole(byte[] bytes) implements Body {}

  /**
   * A streamed body.
   *
   * @param writer writes the whole body; if it throws, the connection is aborted, so that the
   *     client can detect the truncation
   */
  public record Streamed(Writer writer) implements Body {}

  /** Writes a body. */
  @FunctionalInterface
  public interface Writer {
    /** Writes the whole body to the sink. */
    void write(Sink sink) throws IOException;
  }

  /** Accepts a body in chunks. */
  @FunctionalInterface
  public interface Sink {
    /**
     * Sends bytes. Blocks until the client has read most earlier data, which bounds buffering.
     *
     * @param bytes must not be modified afterwards
     * @throws IOException if the client has disconnected or stalled for too long
     */
    void write(byte[] bytes) throws IOException;
  }

  /** Copies the headers. */
  public HttpAnswer {
    Map<String, String> copy = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    copy.putAll(headers);
    headers = Collections.unmodifiableMap(copy);
  }

  /** Returns a copy with additional headers. Existing headers take precedence. */
  public HttpAnswer withHeaders(Map<String, String> more) {
    Map<String, String> all = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    all.putAll(more);
    all.putAll(headers);
    return new HttpAnswer(status, all, body);
  }
}
