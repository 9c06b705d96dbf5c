package io.raftoral.transport.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.transport.testing.TestAuthority;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class IdentityMapTest {
  private static final String LINES =
      "shop node n1 a.example.com # Zürich\r\n\n shop\tClient web \"URI:spiffe://example.com/web\"\n";
  @TempDir private Path directory;
  private TestAuthority authority;
  private Path file;
  private TlsContext context;

  @BeforeEach
  void load() throws Exception {
    authority = new TestAuthority(directory);
    file = Files.writeString(directory.resolve("raftoral-identities"), LINES);
    context = TlsContext.load(authority.issueFor("n1", "A.example.com", "shared.example.com"));
  }

  private X509Certificate certificate(String... names) throws Exception {
    return TlsFiles.certificates(authority.issueFor("other", names).certificate()).getFirst();
  }

  @Test
  void onlyACertificateWithExactlyOneMappedIdentityIsAccepted() throws Exception {
    assertThat(context.identity()).isEqualTo(CertificateIdentity.node("shop", "n1"));
    assertThat(context.identify(certificate("spiffe://example.com/web")))
        .isEqualTo(CertificateIdentity.client("shop", "web"));
    for (String name :
        List.of(
            "shared.example.com",
            "x.a.example.com",
            "spiffe://example.com/WEB",
            "spiffe://example.com/web/x",
            "urn:raftoral:shop:node:n1")) {
      assertThatThrownBy(() -> context.identify(certificate(name)))
          .hasMessageContainingAll(name, "is not in the identities file");
    }
    assertThatThrownBy(
            () -> context.identify(certificate("a.example.com", "spiffe://example.com/web")))
        .hasMessageContaining("several identities");
  }

  @Test
  void anInvalidFilePreventsStartupAndKeepsNoRemovedLineInForce() throws Exception {
    for (String line :
        List.of(
            "shop client x *.example.com",
            "shop node ${POD} b",
            "shop node n2 A.example.com",
            "node n2 b")) {
      Files.writeString(file, "shop node n1 a.example.com\n" + line);
      assertThatThrownBy(() -> TlsContext.load(TlsFiles.in(directory, "n1")))
          .hasMessageContaining("raftoral-identities:2");
    }
    context.reload();
    assertThat(context.identify(certificate("a.example.com"))).isEqualTo(context.identity());
    assertThatThrownBy(() -> context.identify(certificate("spiffe://example.com/web")))
        .hasMessageContaining("is not in");
    Files.delete(file);
    context.reload();
    assertThatThrownBy(
            () -> context.identify(certificate("a.example.com", "urn:raftoral:shop:node:n1")))
        .hasMessageContaining("is not in");
  }

  @Test
  void aDamagedFileNeverMapsAnUnlistedCertificate() throws Exception {
    X509Certificate unlisted = certificate("unlisted.example.com");
    Random random = new Random(1);
    for (int i = 0; i < 500; i++) {
      byte[] bytes = LINES.getBytes(StandardCharsets.UTF_8);
      random.ints(3, 0, bytes.length).forEach(at -> bytes[at] = (byte) random.nextInt());
      IdentityMap map = IdentityMap.read(Files.write(file, bytes));
      assertThatThrownBy(() -> map.identify(unlisted))
          .isInstanceOf(CertificateProblemException.class);
    }
  }

  @Test
  void utf16IsRefusedWithItsLine() throws Exception {
    Files.writeString(file, LINES, StandardCharsets.UTF_16LE);
    assertThat(IdentityMap.read(file).identities()).isEmpty();
    assertThat(IdentityMap.read(file).problems().getFirst()).contains("identities:1", "as UTF-8");

    Path bundle = directory.resolve("ca.pem");
    String pem = Files.readString(bundle);
    Files.writeString(bundle, pem, StandardCharsets.UTF_16LE, StandardOpenOption.APPEND);
    assertThatThrownBy(() -> TlsFiles.certificates(bundle))
        .hasMessageContainingAll("ca.pem:" + (pem.lines().count() + 1), "as UTF-8");
  }
}
