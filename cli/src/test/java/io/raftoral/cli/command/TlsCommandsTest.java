package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.tls.CertificateIdentity;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests {@code certs}, and {@code --tls} with valid, invalid, expired, mismatched and renewed
 * certificates.
 */
@Timeout(60)
class TlsCommandsTest {
  @TempDir private Path temporary;
  private Path certs = Path.of("");

  private static CommandResult status(RaftoralNode node, Path tls) {
    return CommandResult.of(
        "cluster", "status", "--peers", node.address(), "--tls", tls.toString(), "--timeout", "3s");
  }

  private static void generateCertificates(Path directory, String... more) {
    String[] args = new String[more.length + 5];
    System.arraycopy(
        new String[] {"certs", "--out", directory.toString(), "--nodes", "n1,n2"}, 0, args, 0, 5);
    System.arraycopy(more, 0, args, 5, more.length);
    assertThat(CommandResult.of(args).exitCode()).isZero();
  }

  private NodeBuilder node() {
    return Raftoral.node("n1")
        .listen("127.0.0.1:0")
        .peers("n1=127.0.0.1:0")
        .dataDir(temporary.resolve("data"))
        .tls(certs);
  }

  @BeforeEach
  void makeCertificates() {
    certs = temporary.resolve("certs");
    generateCertificates(certs);
  }

  @Test
  @Tag("long")
  void generatedCertificatesSufficeForNodeAndClient() {
    assertThat(certs)
        .isDirectoryContaining("glob:**/ca.{pem,key}")
        .isDirectoryContaining("glob:**/client.pem");
    try (RaftoralNode node = node().start()) {
      // The node may not have become the leader yet.
      CommandResult status = status(node, certs);
      assertThat(status.exitCode()).as(status.toString()).isIn(ExitCode.OK, ExitCode.FAILED);
      assertThat(status.out()).contains("n1");
      CommandResult plain =
          CommandResult.of("cluster", "status", "--peers", node.address(), "--timeout", "1s");
      assertThat(plain.exitCode()).isEqualTo(ExitCode.REFUSED);
      assertThat(plain.err()).containsIgnoringCase("TLS");
    }
  }

  @Test
  @Tag("long")
  void aClientCertificateWithTheWrongAuthorityClusterOrValidityIsExplained() throws Exception {
    Path otherCa = temporary.resolve("other");
    generateCertificates(otherCa);
    Path otherCluster = temporary.resolve("foreign");
    Files.createDirectories(otherCluster);
    for (String file : new String[] {"ca.pem", "ca.key"}) {
      Files.copy(certs.resolve(file), otherCluster.resolve(file));
    }
    generateCertificates(otherCluster, "--cluster", "elsewhere");
    Path expired = temporary.resolve("expired");
    Files.createDirectories(expired);
    for (String file : new String[] {"ca.pem", "ca.key"}) {
      Files.copy(certs.resolve(file), expired.resolve(file));
    }
    var _ =
        DevelopmentAuthority.open(expired)
            .issue(CertificateIdentity.client("raftoral", "client"), Duration.ofSeconds(-1));
    try (RaftoralNode node = node().start()) {
      CommandResult wrongCaResult = status(node, otherCa);
      assertThat(wrongCaResult.exitCode()).as(wrongCaResult.toString()).isNotZero();
      assertThat(wrongCaResult.err()).contains("certificate");
      CommandResult wrongClusterResult = status(node, otherCluster);
      assertThat(wrongClusterResult.exitCode()).as(wrongClusterResult.toString()).isNotZero();
      assertThat(wrongClusterResult.err()).contains("elsewhere");
      CommandResult expiryResult = status(node, expired);
      assertThat(expiryResult.exitCode()).as(expiryResult.toString()).isNotZero();
      assertThat(expiryResult.err()).contains("expired");
      assertThat(status(node, certs).exitCode()).isIn(ExitCode.OK, ExitCode.FAILED);
    }
  }

  @Test
  void certificatesThatWouldExpireEarlierThanRequestedAreNotIssued() throws Exception {
    Path old = temporary.resolve("old-authority");
    var _ = DevelopmentAuthority.create(old, "old", Duration.ofDays(30).plusHours(1));
    CommandResult expiryResult =
        CommandResult.of("certs", "--out", old.toString(), "--nodes", "n1", "--days", "31");
    assertThat(expiryResult.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(expiryResult.err())
        .contains("expires at 20", "use --days 30 or less", "Nothing was written");
    try (Stream<Path> files = Files.list(old)) {
      assertThat(files).hasSize(2);
    }
    assertThat(
            CommandResult.of("certs", "--out", old.toString(), "--nodes", "n1; n2", "--days", "30")
                .out())
        .contains("'n1'", "'n2'");

    Path expiredCa = temporary.resolve("ended-authority");
    var _ = DevelopmentAuthority.create(expiredCa, "over", Duration.ofSeconds(-1));
    assertThat(CommandResult.of("certs", "--out", expiredCa.toString()).err())
        .contains("expired at 20", "create a new CA");
  }

  @Test
  void replacedCertificatesAndKeysAreKept() throws Exception {
    Path out = temporary.resolve("shop");
    assertThat(CommandResult.of("certs", "--out", out.toString(), "--cluster", "shop").out())
        .doesNotContain("replaced");
    String key = Files.readString(out.resolve("client.key"));
    String certificate = Files.readString(out.resolve("client.pem"));

    String printed = CommandResult.of("certs", "--out", out.toString(), "--nodes", "n4").out();

    // The directory is hidden, because a subdirectory would fail a script's "cp certs/* target".
    try (Stream<Path> directories = Files.list(out.resolve(".replaced"))) {
      Path copies = directories.findFirst().orElseThrow();
      assertThat(printed).contains(copies.toString());
      assertThat(copies.resolve("client.key")).hasContent(key);
      assertThat(copies.resolve("client.pem")).hasContent(certificate);
      assertThat(Files.getPosixFilePermissions(copies.resolve("client.key")))
          .isEqualTo(Files.getPosixFilePermissions(out.resolve("client.key")));
    }
    assertThat(Files.readString(out.resolve("client.key"))).isNotEqualTo(key);
  }

  @Test
  void aNodeDoesNotStartWithAnotherNodesCertificate() throws Exception {
    Files.copy(certs.resolve("n2.pem"), temporary.resolve("n1.pem"));
    Files.copy(certs.resolve("n2.key"), temporary.resolve("n1.key"));
    Files.copy(certs.resolve("ca.pem"), temporary.resolve("ca.pem"));
    assertThatThrownBy(() -> node().tls(temporary).start())
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("n2");
  }

  @Test
  @Tag("long")
  void renewedCertificatesAreReloadedWhileTheNodeRuns() throws Exception {
    try (RaftoralNode node = node().start()) {
      assertThat(status(node, certs).exitCode()).isIn(ExitCode.OK, ExitCode.FAILED);
      // Replace the CA too, so that the node rejects the old client certificate after reloading.
      Path old = temporary.resolve("old");
      Files.createDirectories(old);
      for (String file : new String[] {"ca.pem", "client.pem", "client.key"}) {
        Files.copy(certs.resolve(file), old.resolve(file));
      }
      Files.delete(certs.resolve("ca.key"));
      Files.delete(certs.resolve("ca.pem"));
      generateCertificates(certs);
      await().atMost(Duration.ofSeconds(60)).until(() -> status(node, certs).exitCode() == 0);
      assertThat(status(node, old).exitCode()).isNotZero();
    }
  }

  @Test
  void aRenewalWarnsIfItOmitsTheClusterName() {
    assertThat(CommandResult.of("certs", "--out=" + certs, "--nodes=n1").err()).isEmpty();
    generateCertificates(certs, "--cluster", "shop");
    CommandResult renewal = CommandResult.of("certs", "--out=" + certs, "--nodes=n1");
    assertThat(renewal.err()).contains("--cluster");
    assertThat(renewal.exitCode()).isZero();
  }

  @Test
  void aConsoleCertificateDoesNotMoveTheClientToTheDefaultCluster() throws Exception {
    for (String cluster : new String[] {"raftoral", "shop"}) {
      generateCertificates(certs, "--cluster", cluster);
      String before = Files.readString(certs.resolve("client.pem"));
      assertThat(CommandResult.of("certs", "--out=" + certs, "--console=localhost").exitCode())
          .isZero();
      boolean renewed = !Files.readString(certs.resolve("client.pem")).equals(before);
      assertThat(renewed).as(cluster).isEqualTo(cluster.equals("raftoral"));
    }
  }
}
