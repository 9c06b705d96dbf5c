package io.raftoral.console;

import io.raftoral.transport.testing.TestAuthority;
import io.raftoral.transport.tls.CertificateIdentity;
import io.raftoral.transport.tls.TlsFiles;
import io.raftoral.workflow.ConsoleOptions;
import io.raftoral.workflow.Tls;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Runs the console's tests over HTTP or, with {@code -Dconsole.tls=true}, over HTTPS. */
final class ConsoleTransport {
  private record Certificates(TlsFiles server, TlsFiles operator) {}

  private static final @Nullable Certificates CERTIFICATES =
      Boolean.getBoolean("console.tls") ? issue() : null;

  private ConsoleTransport() {}

  private static Certificates issue() {
    try {
      TestAuthority authority =
          new TestAuthority(Files.createTempDirectory(Path.of("target"), "console-tls"));
      // The name of every caller on a console without authentication.
      return new Certificates(
          authority.issueServer("console"),
          authority.issue(CertificateIdentity.client("test", "loopback"), Duration.ofDays(1)));
    } catch (Exception failed) {
      throw new AssertionError(failed);
    }
  }

  /** Returns the options for a console of the cluster "test" on a free port. */
  static ConsoleOptions options() {
    if (CERTIFICATES == null) {
      return ConsoleOptions.on("127.0.0.1:0");
    }
    TlsFiles files = CERTIFICATES.server();
    return ConsoleOptions.on(
        "127.0.0.1:0", new Tls(files.authority(), files.certificate(), files.key()));
  }

  /** Returns a client that presents an operator's certificate, unless the test sends tokens. */
  static HttpClient client(boolean sendsTokens) {
    try {
      return CERTIFICATES == null
          ? HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()
          : PageTest.client(CERTIFICATES.server(), sendsTokens ? null : CERTIFICATES.operator());
    } catch (Exception failed) {
      throw new AssertionError(failed);
    }
  }
}
