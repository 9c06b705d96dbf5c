package io.raftoral.transport.http;

import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A fully received HTTP request.
 *
 * @param path the raw, percent-encoded path without the query; begins with {@code /}
 * @param query the raw query without the question mark, or empty
 * @param headers the headers by case-insensitive name
 * @param body must not be modified
 * @param from the client's address
 * @param certificate the client's certificate, signed by a trusted CA, or null
 * @param isTooLarge whether the body exceeded the size limit and was truncated
 */
public record HttpRequest(
    String method,
    String path,
    String query,
    Map<String, List<String>> headers,
    byte[] body,
    InetSocketAddress from,
    @Nullable X509Certificate certificate,
    boolean isTooLarge) {

  /** The first header of this name, null if there is none. */
  public @Nullable String header(String name) {
    List<String> values = headers.get(name);
    return values == null ? null : values.getFirst();
  }
}
