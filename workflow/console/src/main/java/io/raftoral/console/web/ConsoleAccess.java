package io.raftoral.console.web;

import io.raftoral.console.web.Problem.ProblemException;
import io.raftoral.transport.http.HttpRequest;
import io.raftoral.transport.tls.CertificateIdentity;
import io.raftoral.transport.tls.CertificateProblemException;
import io.raftoral.transport.tls.TlsContext;
import io.raftoral.workflow.internal.access.AccessFile;
import io.raftoral.workflow.internal.access.AccessPolicy;
import io.raftoral.workflow.internal.access.AccessRole;
import io.raftoral.workflow.internal.access.Caller;
import io.raftoral.workflow.internal.access.Grant;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates HTTP requests, and finds their roles.
 *
 * @param tls the console's certificates; without them and without an access file, everyone is an
 *     operator
 * @param cluster the cluster whose certificates are accepted
 */
public record ConsoleAccess(@Nullable TlsContext tls, String cluster, @Nullable AccessFile file) {

  /** The credential of callers on a console without authentication. */
  static final String UNAUTHENTICATED = "unauthenticated";

  /** Bounds the lookups per request. A secret of 64 bytes in colon-separated hex has 63. */
  private static final int MAX_SECRET_COLONS = 128;

  /** Returns the caller. A token takes precedence over a certificate, which may be a proxy's. */
  Caller caller(HttpRequest request) {
    AccessPolicy policy = file == null ? null : file.policy();
    String bearer = credentials(request, "Bearer ");
    if (bearer != null && policy != null) {
      return ofToken(bearer, policy, request);
    }
    // oauth2-proxy sends its secret as the password of basic authentication.
    String pair = basicCredentials(request);
    // Both the user, an OIDC subject, and the secret may contain colons.
    int colon = pair.length();
    for (int i = 0; policy != null && colon > 0 && i <= MAX_SECRET_COLONS; i++) {
      colon = pair.lastIndexOf(':', colon - 1);
      Grant grant = policy.token(pair.substring(colon + 1));
      if (grant != null && grant.proxy() != null) {
        return resolve(grant, policy, request);
      }
    }
    if (request.certificate() != null) {
      return ofCertificate(identity(request.certificate()), policy, request);
    }
    if (tls == null && file == null) {
      return new Caller("loopback", UNAUTHENTICATED, Set.of(AccessRole.OPERATOR), null);
    }
    throw unauthenticated(
        "authentication is required: use a token (Authorization: Bearer …) or a client certificate");
  }

  private static Caller ofToken(String token, AccessPolicy policy, HttpRequest request) {
    Grant grant = policy.token(token);
    if (grant != null) {
      return resolve(grant, policy, request);
    }
    throw unauthenticated("the access token is not valid");
  }

  private Caller ofCertificate(
      CertificateIdentity identity, @Nullable AccessPolicy policy, HttpRequest request) {
    if (policy == null) {
      return new Caller(identity.name(), "certificate", Set.of(AccessRole.OPERATOR), null);
    }
    if (identity.role() != CertificateIdentity.Role.CLIENT) {
      throw unauthenticated(
          "the certificate belongs to " + identity + ": use a client certificate");
    }
    return resolve(policy.certificate(identity.name()), policy, request);
  }

  private CertificateIdentity identity(X509Certificate certificate) {
    CertificateIdentity identity;
    try {
      identity = tls == null ? CertificateIdentity.of(certificate) : tls.identify(certificate);
    } catch (CertificateProblemException e) {
      throw unauthenticated(String.valueOf(e.getMessage()));
    }
    if (!identity.cluster().equals(cluster)) {
      throw unauthenticated(
          "the certificate belongs to cluster "
              + identity.cluster()
              + ", but this is cluster "
              + cluster);
    }
    return identity;
  }

  /** Returns the holder of a credential or, if that is a proxy, the user in its headers. */
  private static Caller resolve(Grant grant, AccessPolicy policy, HttpRequest request) {
    Grant.ProxyHeaders headers = grant.proxy();
    if (headers == null) {
      return grant.caller();
    }
    String proxy = grant.caller().user();
    List<String> users = values(request, headers.user());
    // Several values mean that the proxy has appended to a header that the browser sent.
    if (users.size() != 1 || users.getFirst().isEmpty() || users.getFirst().contains(",")) {
      throw unauthenticated("proxy " + proxy + " must send exactly one user in " + headers.user());
    }
    return policy.user(users.getFirst(), values(request, headers.groups()), proxy);
  }

  /** Proxies send UTF-8, which the HTTP server has decoded as Latin-1. */
  private static List<String> values(HttpRequest request, String header) {
    return request.headers().getOrDefault(header, List.of()).stream()
        .map(raw -> new String(raw.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8))
        .map(String::trim)
        .toList();
  }

  private static @Nullable String credentials(HttpRequest request, String scheme) {
    String header = request.header("Authorization");
    return header != null && header.regionMatches(true, 0, scheme, 0, scheme.length())
        ? header.substring(scheme.length()).strip()
        : null;
  }

  /** Returns {@code USER:PASSWORD}, or an empty string. */
  private static String basicCredentials(HttpRequest request) {
    String encoded = credentials(request, "Basic ");
    try {
      return encoded == null
          ? ""
          : new String(Base64.getDecoder().decode(encoded), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException notBase64) {
      return "";
    }
  }

  private static ProblemException unauthenticated(String why) {
    return new ProblemException(401, "UNAUTHENTICATED", why);
  }
}
