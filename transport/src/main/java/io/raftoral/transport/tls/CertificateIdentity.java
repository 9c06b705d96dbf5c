package io.raftoral.transport.tls;

import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The node or client that a certificate identifies. It is encoded as a URI subject alternative
 * name: {@code urn:raftoral:CLUSTER:node:NAME} or {@code urn:raftoral:CLUSTER:client:NAME}. Host
 * names and common names are ignored, because nodes can move and DNS is not trusted. An {@link
 * IdentityMap} replaces this rule.
 *
 * @param cluster the cluster's name
 * @param role node or client
 * @param name the node's or client's name
 */
public record CertificateIdentity(String cluster, Role role, String name) {

  /** What a certificate authorizes. */
  public enum Role {
    /** May be a cluster member, and serve and send requests. */
    NODE,
    /** May send requests. */
    CLIENT;

    String uriSegment() {
      return this == NODE ? "node" : "client";
    }
  }

  private static final String PREFIX = "urn:raftoral:";

  /** Names cannot contain colons, so parsing is unambiguous. */
  private static final Pattern URI_PATTERN =
      Pattern.compile(PREFIX + "([A-Za-z0-9._-]{1,128}):(node|client):([A-Za-z0-9._-]{1,128})");

  /** The subject alternative name type for URIs (RFC 5280, 4.2.1.6). */
  static final int URI = 6;

  /** The type for DNS names. */
  static final int DNS = 2;

  /** Checks that the identity survives a round trip through its URI form. */
  public CertificateIdentity {
    if (!URI_PATTERN.matcher(PREFIX + cluster + ":" + role.uriSegment() + ":" + name).matches()) {
      throw new IllegalArgumentException(
          "cluster '"
              + cluster
              + "', name '"
              + name
              + "': 1 to 128 letters, digits, '.', '_' or '-' each");
    }
  }

  /** The identity of a member of a cluster. */
  public static CertificateIdentity node(String cluster, String name) {
    return new CertificateIdentity(cluster, Role.NODE, name);
  }

  /** The identity of a client of a cluster. */
  public static CertificateIdentity client(String cluster, String name) {
    return new CertificateIdentity(cluster, Role.CLIENT, name);
  }

  /**
   * Reads the identity out of a certificate, whose signature was checked before.
   *
   * @throws CertificateProblemException if it has none, or more than one
   */
  public static CertificateIdentity of(X509Certificate certificate)
      throws CertificateProblemException {
    String subject = certificate.getSubjectX500Principal().getName();
    @Nullable CertificateIdentity found = null;
    for (String uri : names(certificate, URI)) {
      if (!uri.startsWith(PREFIX)) {
        continue;
      }
      Matcher matcher = URI_PATTERN.matcher(uri);
      if (!matcher.matches()) {
        throw new CertificateProblemException(
            "the certificate of " + subject + " has an identity of unknown form: " + uri);
      }
      if (found != null) {
        throw new CertificateProblemException(
            "the certificate of " + subject + " has more than one identity");
      }
      found =
          new CertificateIdentity(
              matcher.group(1),
              matcher.group(2).equals("node") ? Role.NODE : Role.CLIENT,
              matcher.group(3));
    }
    if (found == null) {
      throw new CertificateProblemException(
          "the certificate of "
              + subject
              + " has no identity: it needs a subject alternative name of type URI, "
              + PREFIX
              + "CLUSTER:node:NAME or "
              + PREFIX
              + "CLUSTER:client:NAME, or a line in an identities file (see docs/security.md)");
    }
    return found;
  }

  static List<String> names(X509Certificate certificate, int type)
      throws CertificateProblemException {
    @Nullable Collection<List<?>> names;
    try {
      names = certificate.getSubjectAlternativeNames();
    } catch (CertificateParsingException e) {
      throw new CertificateProblemException(
          "the alternative names in the certificate of "
              + certificate.getSubjectX500Principal().getName()
              + " are malformed",
          e);
    }
    return names == null
        ? List.of()
        : names.stream()
            .filter(name -> Integer.valueOf(type).equals(name.get(0)))
            .map(name -> String.valueOf(name.get(1)))
            .toList();
  }

  /** Returns the URI that represents this identity in a certificate. */
  public String uri() {
    return PREFIX + cluster + ":" + role.uriSegment() + ":" + name;
  }

  @Override
  public String toString() {
    return role.uriSegment() + " " + name + " of cluster '" + cluster + "'";
  }
}
