package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.transport.Security;
import io.raftoral.transport.testing.TestAuthority;
import io.raftoral.transport.tls.CertificateIdentity;
import io.raftoral.transport.tls.TlsContext;
import io.raftoral.transport.tls.TlsFiles;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.Tls;
import io.raftoral.workflow.internal.engine.runtime.VirtualThreadRuntime;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.assertj.core.data.Offset;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CertificateMonitorTest {
  @TempDir private Path directory;

  private final AtomicLong aheadMs = new AtomicLong();

  private List<String> warnings(Duration lifetime, Duration elapsed) throws Exception {
    TlsContext tls =
        TlsContext.load(
            new TestAuthority(directory).issue(CertificateIdentity.node("shop", "n1"), lifetime));
    aheadMs.set(elapsed.toMillis());
    try (VirtualThreadRuntime runtime =
            new VirtualThreadRuntime("n1", () -> System.currentTimeMillis() + aheadMs.get());
        CertificateMonitor monitor = new CertificateMonitor(runtime, "n1", new Security.Tls(tls))) {
      assertThat(monitor.remainingSeconds())
          .isCloseTo((double) lifetime.minus(elapsed).toSeconds(), Offset.offset(600.0));
      return monitor.warnings();
    }
  }

  @Test
  void warnsAMonthBeforeACertificateExpires() throws Exception {
    assertThat(warnings(Duration.ofDays(365), Duration.ofDays(330))).isEmpty();
    assertThat(warnings(Duration.ofDays(365), Duration.ofDays(340)))
        .singleElement()
        .asString()
        .contains("in 24 days");
    assertThat(warnings(Duration.ofDays(365), Duration.ofDays(366)))
        .singleElement()
        .asString()
        .contains("expired on");
  }

  @Test
  void aDailyRenewedCertificateIsHealthyForMostOfItsLifetime() throws Exception {
    assertThat(warnings(Duration.ofHours(24), Duration.ofHours(16))).isEmpty();
    assertThat(warnings(Duration.ofHours(24), Duration.ofHours(21)))
        .singleElement()
        .asString()
        .contains("in 2 hours");
  }

  @Test
  void nodeStatusReportsCertificateExpiry() throws Exception {
    Instant now = Instant.now();
    TlsFiles files =
        new TestAuthority(directory.resolve("tls"))
            .issue(
                CertificateIdentity.node("shop", "n1"),
                now.minus(Duration.ofDays(100)),
                now.plus(Duration.ofDays(5)));
    try (RaftoralNode node =
        Raftoral.node("n1")
            .cluster("shop")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory.resolve("data"))
            .tls(new Tls(files.authority(), files.certificate(), files.key()))
            .start()) {
      assertThat(node.status().warnings())
          .singleElement()
          .asString()
          .startsWith("its certificate expires on");
    }
  }

  @Test
  void noExpiryIsReportedWithoutACertificate() {
    try (VirtualThreadRuntime runtime = new VirtualThreadRuntime("n1");
        CertificateMonitor monitor =
            new CertificateMonitor(runtime, "n1", Security.loopbackOnly())) {
      assertThat(monitor.remainingSeconds()).isNaN();
      assertThat(monitor.warnings()).isEmpty();
    }
  }
}
