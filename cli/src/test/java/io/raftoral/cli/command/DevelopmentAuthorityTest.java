package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.transport.tls.CertificateIdentity;
import io.raftoral.transport.tls.CertificateProblemException;
import io.raftoral.transport.tls.TlsContext;
import io.raftoral.transport.tls.TlsFiles;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DevelopmentAuthorityTest {
  private static final Duration YEAR = Duration.ofDays(365);
  private static final CertificateIdentity NODE = CertificateIdentity.node("test", "n1");

  @TempDir private Path directory;

  private DevelopmentAuthority create() throws CertificateProblemException {
    return DevelopmentAuthority.create(directory, "test authority", YEAR.multipliedBy(40));
  }

  private X509Certificate certificate(String file) throws Exception {
    try (InputStream in = Files.newInputStream(directory.resolve(file))) {
      return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
    }
  }

  @Test
  void certificatesEncodeTheirHoldersPermissions() throws Exception {
    DevelopmentAuthority authority = create();
    var _ = authority.issue(NODE, YEAR);
    var _ = authority.issue(CertificateIdentity.client("test", "ops"), YEAR);
    var _ = authority.issueServer("console", List.of("ops.example.com", "::1"), YEAR);
    assertThat(certificate("ca.pem").getBasicConstraints())
        .as("the CA allows no intermediate CAs")
        .isZero();
    assertThat(certificate("n1.pem").getBasicConstraints())
        .as("a node certificate is not a CA")
        .isEqualTo(-1);
    assertThat(certificate("n1.pem").getExtendedKeyUsage()).hasSize(2);
    assertThat(certificate("ops.pem").getExtendedKeyUsage()).containsExactly("1.3.6.1.5.5.7.3.2");
    assertThat(certificate("console.pem").getExtendedKeyUsage())
        .containsExactly("1.3.6.1.5.5.7.3.1");
    assertThat(certificate("console.pem").getSubjectAlternativeNames())
        .hasToString("[[2, ops.example.com], [7, 0:0:0:0:0:0:0:1]]");
  }

  @Test
  void aCertificateDoesNotOutliveItsAuthority() throws Exception {
    var _ = create().issue(NODE, YEAR.multipliedBy(100));
    assertThat(certificate("n1.pem").getNotAfter()).isEqualTo(certificate("ca.pem").getNotAfter());
  }

  @Test
  void keyFilesAreReadableOnlyByTheirOwner() throws Exception {
    var _ = create().issue(NODE, YEAR);
    for (String key : List.of("n1.key", "ca.key")) {
      assertThat(
              PosixFilePermissions.toString(Files.getPosixFilePermissions(directory.resolve(key))))
          .isEqualTo("rw-------");
    }
    assertThat(
            PosixFilePermissions.toString(
                Files.getPosixFilePermissions(directory.resolve("n1.pem"))))
        .isEqualTo("rw-r--r--");
  }

  @Test
  void anAuthorityIsCreatedOnceAndReused() throws Exception {
    TlsFiles first = create().issue(NODE, YEAR);
    assertThatThrownBy(this::create)
        .isInstanceOf(CertificateProblemException.class)
        .hasMessageContaining("already");
    DevelopmentAuthority reopenedAuthority = DevelopmentAuthority.open(directory);
    TlsFiles second = reopenedAuthority.issue(CertificateIdentity.node("test", "n2"), YEAR);
    assertThat(TlsContext.load(first).identity()).isEqualTo(NODE);
    assertThat(TlsContext.load(second).identity())
        .isEqualTo(CertificateIdentity.node("test", "n2"));
    assertThatThrownBy(() -> reopenedAuthority.issue(CertificateIdentity.node("t", "ca"), YEAR))
        .hasMessageContaining("invalid node or client name: ca");
  }
}
