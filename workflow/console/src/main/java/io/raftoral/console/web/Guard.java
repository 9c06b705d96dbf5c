package io.raftoral.console.web;

import io.raftoral.console.web.Caller.Role;
import io.raftoral.console.web.Problem.ProblemException;
import io.raftoral.transport.http.HttpRequest;
import io.raftoral.transport.tls.CertificateIdentity;
import io.raftoral.transport.tls.CertificateProblemException;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Lets in who may. A browser sends requests for any page that it shows, so it takes more than to
 * come from this machine: the name by which the console is called has to be its own (or a page
 * elsewhere could point a name of its own at it), and the page that asks has to be the console's.
 * Cookies play no part.
 */
public final class Guard {
  /** By which a browser on this machine calls the console. */
  public static final Set<String> LOOPBACK = Set.of("localhost", "127.0.0.1", "[::1]");

  private static final String BEARER = "Bearer ";

  private final Set<String> hosts;
  private final boolean open;
  private final String cluster;
  private final Set<String> readers;
  private final @Nullable Tokens tokens;

  /**
   * Rules for a console.
   *
   * @param hosts names by which it may be called, in lower case, IPv6 addresses in brackets
   * @param open whether every client that reaches it may do everything: on loopback, without tokens
   * @param cluster whose certificates count
   * @param readers names of certificates that may only read
   * @param tokens null if there are none
   */
  public Guard(
      Set<String> hosts,
      boolean open,
      String cluster,
      Set<String> readers,
      @Nullable Tokens tokens) {
    this.hosts = Set.copyOf(hosts);
    this.open = open;
    this.cluster = cluster;
    this.readers = Set.copyOf(readers);
    this.tokens = tokens;
  }

  /** Refuses requests that call the console by another name. */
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

  /** Refuses requests of other pages. Programs send neither header, and need none. */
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

  /** Who asks. */
  Caller caller(HttpRequest request) {
    String authorization = request.header("Authorization");
    if (tokens != null
        && authorization != null
        && authorization.regionMatches(true, 0, BEARER, 0, BEARER.length())) {
      Caller known = tokens.find(authorization.substring(BEARER.length()).strip());
      if (known != null) {
        return known;
      }
      throw unauthenticated("the access token is not valid");
    }
    if (request.certificate() != null) {
      try {
        CertificateIdentity identity = CertificateIdentity.of(request.certificate());
        if (identity.cluster().equals(cluster)) {
          return new Caller(
              identity.name(), readers.contains(identity.name()) ? Role.READER : Role.OPERATOR);
        }
        throw unauthenticated(
            "the certificate belongs to cluster "
                + identity.cluster()
                + ", but this is cluster "
                + cluster);
      } catch (CertificateProblemException e) {
        throw unauthenticated(String.valueOf(e.getMessage()));
      }
    }
    if (open) {
      return new Caller("loopback", Role.OPERATOR);
    }
    throw unauthenticated(
        "authentication is required: use a token (Authorization: Bearer …) or a client certificate");
  }

  private static ProblemException unauthenticated(String why) {
    return new ProblemException(401, "UNAUTHENTICATED", why);
  }
}
