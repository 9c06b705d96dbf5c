package io.raftoral.transport.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The PEM files (RFC 7468) of a node or client. They are read on first use and reloaded when they
 * change.
 *
 * @param authority one or more trusted CA certificates; during a CA rotation, both the old and the
 *     new one
 * @param certificate this side's certificate, followed by any intermediate CAs
 * @param key the unencrypted PKCS#8 private key
 */
public record TlsFiles(Path authority, Path certificate, Path key) {
  /** Larger than any plausible certificate bundle. */
  private static final int MAX_FILE_BYTES = 1 << 20;

  static final String SAVE_AS_UTF_8 = "save it as UTF-8 without a byte order mark";

  private static final String CERTIFICATE = "CERTIFICATE";
  private static final String PRIVATE_KEY = "PRIVATE KEY";

  private static final Pattern BLOCK =
      Pattern.compile("-----BEGIN ([A-Z0-9 ]{1,64})-----([^-]*)-----END ([A-Z0-9 ]{1,64})-----");

  /**
   * The TLS 1.3 signing key algorithms. Each is tried in turn, because no key factory handles them
   * all.
   */
  private static final List<String> ALGORITHMS = List.of("EC", "RSA", "EdDSA");

  private record Block(String label, byte[] content) {}

  /**
   * The files of {@code name} in a directory: {@code ca.pem}, {@code NAME.pem}, {@code NAME.key}.
   */
  public static TlsFiles in(Path directory, String name) {
    return new TlsFiles(
        directory.resolve("ca.pem"),
        directory.resolve(name + ".pem"),
        directory.resolve(name + ".key"));
  }

  /** Returns the identities file in the directory of the CA file; null if there is none. */
  public @Nullable Path identities() {
    Path file = authority.resolveSibling("raftoral-identities");
    return Files.exists(file, LinkOption.NOFOLLOW_LINKS) ? file : null;
  }

  /** Reads the files' current content. */
  TlsCredentials.Parts read() throws CertificateProblemException {
    return new TlsCredentials.Parts(
        authority.toString(),
        certificates(authority),
        certificate.toString(),
        certificates(certificate),
        key.toString(),
        privateKey(key));
  }

  /** All certificates of a file, in their order. */
  static List<X509Certificate> certificates(Path file) throws CertificateProblemException {
    List<X509Certificate> certificates = new ArrayList<>();
    for (Block block : blocks(file)) {
      if (block.label().equals(CERTIFICATE)) {
        try {
          certificates.add(
              (X509Certificate)
                  CertificateFactory.getInstance("X.509")
                      .generateCertificate(new ByteArrayInputStream(block.content())));
        } catch (CertificateException e) {
          throw new CertificateProblemException(
              file + " has a certificate that cannot be read: " + e.getMessage(), e);
        }
      }
    }
    if (certificates.isEmpty()) {
      throw new CertificateProblemException(
          file + " has no certificate: expected PEM, -----BEGIN CERTIFICATE-----");
    }
    return certificates;
  }

  /** The one private key of a file. */
  static PrivateKey privateKey(Path file) throws CertificateProblemException {
    for (Block block : blocks(file)) {
      if (block.label().equals(PRIVATE_KEY)) {
        return privateKey(file, new PKCS8EncodedKeySpec(block.content()));
      }
      if (block.label().endsWith(PRIVATE_KEY)) {
        throw new CertificateProblemException(
            file
                + " has a key of the form "
                + block.label()
                + "; expected PKCS#8 without a password: convert it with"
                + " openssl pkcs8 -topk8 -nocrypt -in OLD -out NEW");
      }
    }
    throw new CertificateProblemException(
        file + " has no private key: expected PEM, -----BEGIN PRIVATE KEY-----");
  }

  private static PrivateKey privateKey(Path file, PKCS8EncodedKeySpec encoded)
      throws CertificateProblemException {
    for (String algorithm : ALGORITHMS) {
      try {
        return KeyFactory.getInstance(algorithm).generatePrivate(encoded);
      } catch (InvalidKeySpecException e) {
        // The key uses another algorithm; try the next factory.
      } catch (GeneralSecurityException e) {
        throw new CertificateProblemException("this Java has no " + algorithm + " keys", e);
      }
    }
    throw new CertificateProblemException(
        file + " has a key that is none of " + ALGORITHMS + ", or is damaged");
  }

  private static List<Block> blocks(Path file) throws CertificateProblemException {
    String text = new String(bytes(file), StandardCharsets.UTF_8);
    // Text outside a block is ignored, which would drop a certificate that was appended as UTF-16.
    int nul = text.indexOf('\0');
    if (nul >= 0) {
      throw new CertificateProblemException(
          file
              + ":"
              + text.substring(0, nul + 1).lines().count()
              + ": expected PEM, but the line is not plain text: "
              + SAVE_AS_UTF_8);
    }
    Matcher matcher = BLOCK.matcher(text);
    List<Block> blocks = new ArrayList<>();
    while (matcher.find()) {
      if (!matcher.group(1).equals(matcher.group(3))) {
        throw new CertificateProblemException(
            file + ": BEGIN " + matcher.group(1) + " ends as " + matcher.group(3));
      }
      try {
        blocks.add(new Block(matcher.group(1), Base64.getMimeDecoder().decode(matcher.group(2))));
      } catch (IllegalArgumentException e) {
        throw new CertificateProblemException(
            file + ": " + matcher.group(1) + " is not valid Base64", e);
      }
    }
    return blocks;
  }

  static byte[] bytes(Path file) throws CertificateProblemException {
    try {
      if (Files.size(file) > MAX_FILE_BYTES) {
        throw new CertificateProblemException(file + " has more than " + MAX_FILE_BYTES + " bytes");
      }
      return Files.readAllBytes(file);
    } catch (NoSuchFileException e) {
      throw new CertificateProblemException(
          file + " does not exist: ./raftoral certs generates certificates for development", e);
    } catch (IOException e) {
      throw new CertificateProblemException(file + " cannot be read: " + e, e);
    }
  }
}
