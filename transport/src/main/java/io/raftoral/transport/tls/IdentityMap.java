package io.raftoral.transport.tls;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The content of an identities file, which maps the DNS names and URIs of existing certificates to
 * nodes and clients (decision 0101).
 *
 * @param problems why the file, or some of its lines, map nothing
 */
record IdentityMap(Map<String, Set<CertificateIdentity>> identities, List<String> problems) {
  private static final Pattern LINE =
      Pattern.compile(
          "(?i)(\\S+)\\s+(node|client)\\s+(\\S+)\\s+([\"']?)(?:DNS:|URI:)?([\\w.:/@%~+=-]+)\\4");

  static IdentityMap read(Path file) {
    String text;
    try {
      text = new String(TlsFiles.bytes(file), StandardCharsets.UTF_8);
    } catch (CertificateProblemException unreadable) {
      return new IdentityMap(
          Map.of(),
          List.of(
              "the identities file cannot be read: "
                  + (unreadable.getCause() == null
                      ? unreadable.getMessage()
                      : unreadable.getCause())));
    }
    IdentityMap map = new IdentityMap(new HashMap<>(), new ArrayList<>());
    List<String> lines = text.lines().toList();
    for (int i = 0; i < lines.size(); i++) {
      String line = lines.get(i).replaceFirst("(?s)(^|\\s)#.*", "").strip();
      try {
        if (!line.isEmpty()) {
          map.add(line);
        }
      } catch (IllegalArgumentException invalid) {
        map.problems.add(file + ":" + (i + 1) + ": " + invalid.getMessage());
      }
    }
    return map;
  }

  private void add(String line) {
    if (line.chars().anyMatch(c -> c == 0 || c == 0xFEFF || c == 0xFFFD)) {
      throw new IllegalArgumentException("the line is not plain text: " + TlsFiles.SAVE_AS_UTF_8);
    }
    Matcher fields = LINE.matcher(line);
    if (!fields.matches()) {
      throw new IllegalArgumentException(
          "expected CLUSTER node|client NAME DNS-NAME-OR-URI, in ASCII and without wildcards or variables");
    }
    var role = CertificateIdentity.Role.valueOf(fields.group(2).toUpperCase(Locale.ROOT));
    Set<CertificateIdentity> holders =
        identities.computeIfAbsent(normalized(fields.group(5)), name -> new HashSet<>());
    holders.add(new CertificateIdentity(fields.group(1), role, fields.group(3)));
    if (holders.size() > 1) {
      throw new IllegalArgumentException(
          fields.group(5) + " is already mapped: give each node and client its own name");
    }
  }

  /** Only DNS names ignore case. */
  private static String normalized(String name) {
    return name.contains(":") ? name : name.toLowerCase(Locale.ROOT);
  }

  /** Returns the identity of a certificate whose signature has been checked. */
  CertificateIdentity identify(X509Certificate certificate) throws CertificateProblemException {
    List<String> names = new ArrayList<>();
    // A name of one type must not match a line for the other.
    CertificateIdentity.names(certificate, CertificateIdentity.DNS).stream()
        .filter(name -> !name.contains(":"))
        .forEach(names::add);
    CertificateIdentity.names(certificate, CertificateIdentity.URI).stream()
        .filter(name -> name.contains(":"))
        .forEach(names::add);
    Set<CertificateIdentity> found = new HashSet<>();
    names.forEach(name -> found.addAll(identities.getOrDefault(normalized(name), Set.of())));
    if (found.size() != 1) {
      throw new CertificateProblemException(
          "the certificate with the alternative names "
              + names
              + (found.isEmpty() ? " is not" : " has several identities")
              + " in the identities file");
    }
    return found.iterator().next();
  }
}
