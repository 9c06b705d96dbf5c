package io.raftoral.transport.testing;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.CertificateBuilder.KeyUsage;
import io.netty.pkitesting.X509Bundle;
import io.raftoral.transport.tls.CertificateIdentity;
import io.raftoral.transport.tls.TlsFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;

/**
 * A certificate authority (CA) for tests. It writes the certificates that it issues to the
 * directory that holds its own {@code ca.pem} and {@code ca.key}.
 */
public final class TestAuthority {
  private final Path directory;
  private final X509Bundle caBundle;

  /** Creates a CA that is valid for 100 years. */
  public TestAuthority(Path directory) throws Exception {
    this.directory = Files.createDirectories(directory);
    caBundle =
        new CertificateBuilder()
            .notAfter(Instant.now().plus(Duration.ofDays(36_500)))
            .subject("CN=authority in " + directory.getFileName())
            .setIsCertificateAuthority(true)
            .setKeyUsage(true, KeyUsage.keyCertSign)
            .buildSelfSigned();
    write("ca", caBundle);
  }

  /** Issues a certificate that is valid from now on. */
  public TlsFiles issue(CertificateIdentity identity, Duration lifetime) throws Exception {
    Instant now = Instant.now();
    return issue(identity, now.minusSeconds(60), now.plus(lifetime));
  }

  /** Issues a node or client certificate, replacing any earlier one. */
  public TlsFiles issue(CertificateIdentity identity, Instant from, Instant to) throws Exception {
    CertificateBuilder certificate =
        new CertificateBuilder()
            .notBefore(from)
            .notAfter(to)
            .addSanUriName(identity.uri())
            .addExtendedKeyUsageClientAuth();
    if (identity.role() == CertificateIdentity.Role.NODE) {
      certificate.addExtendedKeyUsageServerAuth();
    }
    return issue(identity.name(), certificate);
  }

  /** Issues a certificate with DNS names and URIs, as a company's CA would. */
  public TlsFiles issueFor(String file, String... names) throws Exception {
    CertificateBuilder certificate =
        new CertificateBuilder().addExtendedKeyUsageClientAuth().addExtendedKeyUsageServerAuth();
    for (String name : names) {
      if (name.contains(":")) {
        certificate.addSanUriName(name);
      } else {
        certificate.addSanDnsName(name);
      }
    }
    return issue(file, certificate);
  }

  /** Issues a server certificate for localhost that is valid for one day. */
  public TlsFiles issueServer(String name) throws Exception {
    return issue(
        name,
        new CertificateBuilder()
            .addSanDnsName("localhost")
            .addSanIpAddress("127.0.0.1")
            .addExtendedKeyUsageServerAuth());
  }

  private TlsFiles issue(String name, CertificateBuilder certificate) throws Exception {
    write(
        name,
        certificate
            .subject("CN=" + name)
            .setKeyUsage(true, KeyUsage.digitalSignature)
            .buildIssuedBy(caBundle));
    return TlsFiles.in(directory, name);
  }

  private void write(String name, X509Bundle bundle) throws Exception {
    Files.writeString(directory.resolve(name + ".key"), bundle.getPrivateKeyPEM());
    Files.writeString(directory.resolve(name + ".pem"), bundle.getCertificatePEM());
  }
}
