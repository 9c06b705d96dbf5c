package io.raftoral.console.web;

import io.raftoral.console.web.Problem.ProblemException;
import io.raftoral.transport.http.HttpRequest;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * Rejects requests that another site makes through a user's browser: the host check prevents DNS
 * rebinding, and the origin check cross-site request forgery.
 */
public final class Guard {
  /** The host names that a local browser uses. */
  public static final Set<String> LOOPBACK = Set.of("localhost", "127.0.0.1", "[::1]");

  private final Set<String> hosts;

  /** Allows these host names, in lower case and with IPv6 addresses in brackets. */
  public Guard(Set<String> hosts) {
    this.hosts = Set.copyOf(hosts);
  }

  /** Rejects requests with an unknown {@code Host} header. */
  void checkHost(HttpRequest request) {
    List<String> given = request.headers().getOrDefault("Host", List.of());
    String host = given.size() == 1 ? given.getFirst().toLowerCase(Locale.ROOT) : "";
    String name = host.replaceFirst(":[0-9]*$", "");
    // A certificate may be for *.example.com.
    if (!hosts.contains(name) && !hosts.contains(name.replaceFirst("^[^.]+", "*"))) {
      throw new ProblemException(
          421,
          "FORBIDDEN",
          "the host name \""
              + name
              + "\" is not allowed: open the console as "
              + String.join(" or ", hosts.stream().sorted().toList())
              + ", or allow the name with --console-hosts");
    }
  }

  /**
   * Rejects cross-origin browser requests. Other clients do not send these headers, and are
   * allowed.
   */
  void checkOrigin(HttpRequest request) {
    String origin = request.header("Origin");
    String host = String.valueOf(request.header("Host"));
    boolean foreign =
        origin != null && !origin.replaceFirst("^https?://", "").equalsIgnoreCase(host);
    String site = request.header("Sec-Fetch-Site");
    if (foreign || site != null && !site.equals("same-origin") && !site.equals("none")) {
      throw new ProblemException(
          403,
          "FORBIDDEN",
          "cross-origin request from "
              + (origin == null ? "another site" : origin)
              + " rejected; a reverse proxy must forward the Host header");
    }
  }
}
