package io.raftoral.cli.command;

import io.raftoral.transport.tls.CertificateIdentity;
import io.raftoral.transport.tls.CertificateProblemException;
import io.raftoral.transport.tls.TlsFiles;
import io.raftoral.workflow.internal.base.Texts;
import java.io.IOException;
import java.io.StringReader;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.bc.BcX509ExtensionUtils;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemWriter;
import org.jspecify.annotations.Nullable;

/**
 * A certificate authority in a directory, which holds {@code ca.pem}, {@code ca.key} and the issued
 * certificates. It is meant for development and small installations. Any other CA can issue
 * certificates with the same subject alternative names.
 */
final class DevelopmentAuthority {
  private static final String NAME = "ca";
  private static final String CERTIFICATE = "CERTIFICATE";
  private static final String PRIVATE_KEY = "PRIVATE KEY";
  private static final BcX509ExtensionUtils KEY_IDS = new BcX509ExtensionUtils();
  private static final SecureRandom RANDOM = new SecureRandom();

  /** Certificates are backdated by this much to tolerate clock skew. */
  private static final Duration CLOCK_SKEW = Duration.ofMinutes(10);

  private final Path directory;
  private final X509CertificateHolder certificate;
  private final PrivateKey key;
  private @Nullable Path copies;

  private DevelopmentAuthority(Path directory, X509CertificateHolder certificate, PrivateKey key) {
    this.directory = directory;
    this.certificate = certificate;
    this.key = key;
  }

  /** Whether the directory contains a CA. */
  static boolean exists(Path directory) {
    return Files.exists(directory.resolve(NAME + ".key"))
        || Files.exists(directory.resolve(NAME + ".pem"));
  }

  /**
   * Creates a CA, and its directory if necessary.
   *
   * @throws CertificateProblemException if a CA already exists there, or the directory is not
   *     writable
   */
  static DevelopmentAuthority create(Path directory, String commonName, Duration lifetime)
      throws CertificateProblemException {
    if (exists(directory)) {
      throw new CertificateProblemException(directory + " already contains a CA");
    }
    try {
      Files.createDirectories(directory);
      KeyPair keys = newKeys();
      X500Name self = name(commonName);
      // The CA may sign only leaf certificates.
      X509v3CertificateBuilder certificate =
          certificate(self, self, keys, Instant.now().plus(lifetime))
              .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
              .addExtension(
                  Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
      DevelopmentAuthority authority =
          new DevelopmentAuthority(
              directory, signed(certificate, keys.getPrivate()), keys.getPrivate());
      authority.write(NAME, keys.getPrivate(), authority.certificate);
      return authority;
    } catch (IOException | GeneralSecurityException | OperatorCreationException e) {
      throw new CertificateProblemException("cannot create a CA in " + directory + ": " + e, e);
    }
  }

  /**
   * Loads an existing CA.
   *
   * @throws CertificateProblemException if it is not there or cannot be read
   */
  static DevelopmentAuthority open(Path directory) throws CertificateProblemException {
    try {
      PrivateKeyInfo key =
          read(directory.resolve(NAME + ".key"), PRIVATE_KEY, PrivateKeyInfo.class);
      return new DevelopmentAuthority(
          directory,
          read(directory.resolve(NAME + ".pem"), CERTIFICATE, X509CertificateHolder.class),
          new JcaPEMKeyConverter().getPrivateKey(key));
    } catch (IOException e) {
      throw new CertificateProblemException("the CA in " + directory + " cannot be read: " + e, e);
    }
  }

  private static <T> T read(Path file, String label, Class<T> type)
      throws IOException, CertificateProblemException {
    try (PEMParser parser =
        new PEMParser(new StringReader(Texts.fromUtf8(Files.readAllBytes(file))))) {
      for (Object each = parser.readObject(); each != null; each = parser.readObject()) {
        if (type.isInstance(each)) {
          return type.cast(each);
        }
      }
    }
    throw new CertificateProblemException(
        file + " has no PEM block that starts with -----BEGIN " + label + "-----");
  }

  /** Returns when the CA expires, and with it all certificates that it has issued. */
  Instant expiry() {
    return certificate.getNotAfter().toInstant();
  }

  /** Issues a node or client certificate, as {@code NAME.pem} and {@code NAME.key}. */
  TlsFiles issue(CertificateIdentity identity, Duration lifetime)
      throws CertificateProblemException {
    if (identity.name().equals(NAME)) {
      throw new CertificateProblemException("invalid node or client name: " + NAME);
    }
    GeneralName uri = new GeneralName(GeneralName.uniformResourceIdentifier, identity.uri());
    KeyPurposeId[] purposes =
        switch (identity.role()) {
          case NODE ->
              new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth};
          case CLIENT -> new KeyPurposeId[] {KeyPurposeId.id_kp_clientAuth};
        };
    return issue(
        identity.name(),
        identity.name(),
        new GeneralNames(uri),
        new ExtendedKeyUsage(purposes),
        lifetime);
  }

  /**
   * Issues an HTTPS server certificate, for example for a console. It grants no access to a
   * cluster.
   *
   * @param file the base name of its files
   */
  TlsFiles issueServer(String file, List<String> hosts, Duration lifetime)
      throws CertificateProblemException {
    GeneralName[] names =
        hosts.stream()
            .map(host ->
                new GeneralName(
                    IPAddress.isValid(host) ? GeneralName.iPAddress : GeneralName.dNSName, host))
            .toArray(GeneralName[]::new);
    ExtendedKeyUsage server = new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth);
    return issue(file, hosts.getFirst(), new GeneralNames(names), server, lifetime);
  }

  /**
   * Replaces older files of the same name, and keeps {@linkplain #copies copies}. The certificate
   * does not outlive the authority's own.
   */
  private TlsFiles issue(
      String file,
      String commonName,
      GeneralNames names,
      ExtendedKeyUsage purposes,
      Duration lifetime)
      throws CertificateProblemException {
    Instant requestedExpiry = Instant.now().plus(lifetime);
    try {
      KeyPair keys = newKeys();
      X509v3CertificateBuilder issued =
          certificate(
                  certificate.getSubject(),
                  name(commonName),
                  keys,
                  requestedExpiry.isAfter(expiry()) ? expiry() : requestedExpiry)
              .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
              .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
              .addExtension(Extension.extendedKeyUsage, false, purposes)
              .addExtension(Extension.subjectAlternativeName, false, names)
              .addExtension(
                  Extension.authorityKeyIdentifier,
                  false,
                  KEY_IDS.createAuthorityKeyIdentifier(certificate));
      write(file, keys.getPrivate(), signed(issued, key));
      return TlsFiles.in(directory, file);
    } catch (IOException | GeneralSecurityException | OperatorCreationException e) {
      throw new CertificateProblemException(
          "cannot create a certificate in " + directory + ": " + e, e);
    }
  }

  private static KeyPair newKeys() throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(new ECGenParameterSpec("secp256r1"), RANDOM);
    return generator.generateKeyPair();
  }

  private static X500Name name(String commonName) {
    return new X500NameBuilder(BCStyle.INSTANCE).addRDN(BCStyle.CN, commonName).build();
  }

  private static X509v3CertificateBuilder certificate(
      X500Name issuer, X500Name subject, KeyPair keys, Instant expiry) throws IOException {
    SubjectPublicKeyInfo publicKey =
        SubjectPublicKeyInfo.getInstance(keys.getPublic().getEncoded());
    Date from = Date.from(Instant.now().minus(CLOCK_SKEW));
    return new X509v3CertificateBuilder(
            issuer, new BigInteger(127, RANDOM), from, Date.from(expiry), subject, publicKey)
        .addExtension(
            Extension.subjectKeyIdentifier, false, KEY_IDS.createSubjectKeyIdentifier(publicKey));
  }

  private static X509CertificateHolder signed(
      X509v3CertificateBuilder certificate, PrivateKey authority) throws OperatorCreationException {
    return certificate.build(new JcaContentSignerBuilder("SHA256withECDSA").build(authority));
  }

  private void write(String name, PrivateKey privateKey, X509CertificateHolder issued)
      throws IOException {
    keepCopy(directory.resolve(name + ".key"));
    keepCopy(directory.resolve(name + ".pem"));
    write(name + ".key", new PemObject(PRIVATE_KEY, privateKey.getEncoded()), "rw-------");
    write(name + ".pem", new PemObject(CERTIFICATE, issued.getEncoded()), "rw-r--r--");
  }

  /** Returns the directory with copies of the files that were replaced, or null if none was. */
  @Nullable Path copies() {
    return copies;
  }

  private void keepCopy(Path file) throws IOException {
    if (Files.exists(file)) {
      if (copies == null) {
        // Only the owner can enter a temporary directory.
        copies =
            Files.createTempDirectory(
                Files.createDirectories(directory.resolve(".replaced")),
                Times.seconds(Instant.now()).replace(":", "") + "-");
      }
      Path copy = copies.resolve(file.getFileName());
      // One command may issue a name twice, such as a client that is called "console".
      if (!Files.exists(copy)) {
        Files.copy(file, copy);
      }
    }
  }

  /**
   * Replaces a file atomically. Only the owner can read the temporary file, if the file system
   * supports permissions.
   */
  private void write(String name, PemObject content, String permissions) throws IOException {
    Path temporary = Files.createTempFile(directory, name, ".new");
    try {
      try (PemWriter writer = new PemWriter(Files.newBufferedWriter(temporary))) {
        writer.writeObject(content);
      }
      if (directory.getFileSystem().supportedFileAttributeViews().contains("posix")) {
        Files.setPosixFilePermissions(temporary, PosixFilePermissions.fromString(permissions));
      }
      Files.move(temporary, directory.resolve(name), StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(temporary);
    }
  }
}
