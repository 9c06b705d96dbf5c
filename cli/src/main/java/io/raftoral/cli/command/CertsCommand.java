package io.raftoral.cli.command;

import io.raftoral.cli.text.Screen;
import io.raftoral.transport.tls.CertificateIdentity;
import io.raftoral.transport.tls.CertificateProblemException;
import io.raftoral.transport.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code certs}: creates a development CA, and certificates for nodes and clients. */
@Command(
    name = "certs",
    description = {
      "Generate development certificates: a certificate authority (CA), and node and client certificates.",
      "An existing CA in DIR is reused. The named certificates are regenerated, and running nodes reload"
          + " them within about two seconds. Copies of the replaced files are kept in DIR/.replaced."
    },
    mixinStandardHelpOptions = true)
public final class CertsCommand implements Callable<Integer> {
  private static final String DEFAULT_CLUSTER = "raftoral";

  private final Screen screen;

  @Option(
      names = "--out",
      required = true,
      paramLabel = "DIR",
      description = "Output directory; created if missing.")
  private Path out = Path.of("");

  @Option(
      names = "--nodes",
      paramLabel = "NAMES",
      split = "[,;\\s]+",
      description = "Nodes to generate certificates for, for example n1,n2,n3.")
  private List<String> nodes = new ArrayList<>();

  @Option(
      names = "--client",
      paramLabel = "NAME",
      description = "A client to generate a certificate for. May be repeated (default: client).")
  private List<String> clients = new ArrayList<>();

  @Option(
      names = "--console",
      paramLabel = "HOSTS",
      split = ",",
      description =
          "Host names and addresses that browsers use for the console. Generates console.pem and its key.")
  private List<String> consoleHosts = new ArrayList<>();

  @Option(
      names = "--cluster",
      paramLabel = "NAME",
      description = "The cluster's name (default: ${DEFAULT-VALUE}).")
  private String cluster = DEFAULT_CLUSTER;

  @Option(
      names = "--days",
      paramLabel = "N",
      description =
          "Certificate validity in days (default: ${DEFAULT-VALUE}). The CA is valid ten times as long.")
  private int days = 365;

  /** Creates the command, which prints to {@code screen}. */
  public CertsCommand(Screen screen) {
    this.screen = screen;
  }

  @Override
  public Integer call() {
    if (days < 1 || days > 36_500) {
      throw new UsageException("--days must be 1 to 36500, but is " + days);
    }
    List<CertificateIdentity> holders =
        Stream.concat(
                nodes.stream()
                    .map(name -> identity("--nodes", CertificateIdentity.Role.NODE, name)),
                clientNames()
                    .map(name -> identity("--client", CertificateIdentity.Role.CLIENT, name)))
            .toList();
    long names = holders.stream().map(CertificateIdentity::name).distinct().count();
    if (names < holders.size()) {
      throw new UsageException("--nodes, --client: duplicate name: " + nodes + " " + clients);
    }
    try {
      Duration lifetime = Duration.ofDays(days);
      boolean exists = DevelopmentAuthority.exists(out);
      DevelopmentAuthority authority =
          exists
              ? DevelopmentAuthority.open(out)
              : DevelopmentAuthority.create(
                  out, "Raftoral development authority of " + cluster, lifetime.multipliedBy(10));
      checkExpiry(authority.expiry());
      if (!holders.isEmpty() && cluster.equals(DEFAULT_CLUSTER) && hasClientOfAnotherCluster()) {
        screen
            .err()
            .println(
                "raftoral: warning: these certificates are for the default cluster, unlike the existing"
                    + " client.pem; if that is unintended, repeat this command with --cluster NAME");
      }
      screen.line((exists ? "using the existing CA " : "created the CA ") + out.resolve("ca.pem"));
      for (CertificateIdentity holder : holders) {
        TlsFiles files = authority.issue(holder, lifetime);
        screen.line(
            "created "
                + files.certificate()
                + " and its key for "
                + role(holder)
                + " '"
                + holder.name()
                + "'");
      }
      if (!consoleHosts.isEmpty()) {
        TlsFiles files = authority.issueServer(ConsoleFlags.CERTIFICATE, consoleHosts, lifetime);
        screen.line(
            "created "
                + files.certificate()
                + " and its key for a console at "
                + String.join(", ", consoleHosts));
      }
      if (authority.copies() != null) {
        screen.line("kept copies of the replaced files in " + authority.copies());
      }
      screen.line(
          "Give each node ca.pem and its own certificate and key. Store ca.key separately: it can issue a"
              + " certificate for any identity.");
      return ExitCode.OK;
    } catch (CertificateProblemException e) {
      throw new UsageException(String.valueOf(e.getMessage()));
    }
  }

  /** Checks the CA's expiry, which also limits the lifetime of the new certificates. */
  private void checkExpiry(Instant expiry) {
    Instant now = Instant.now();
    if (now.plus(Duration.ofDays(days)).isAfter(expiry)) {
      long daysLeft = Duration.between(now, expiry).toDays();
      String authority =
          "the CA "
              + out.resolve("ca.pem")
              + (daysLeft < 1 ? " expired at " : " expires at ")
              + Times.seconds(expiry);
      throw new UsageException(
          authority
              + ", which limits the validity of its certificates: "
              + (daysLeft < 1 ? "" : "use --days " + daysLeft + " or less, or ")
              + "create a new CA in another directory. Nothing was written");
    }
  }

  private static String role(CertificateIdentity holder) {
    return holder.role() == CertificateIdentity.Role.NODE ? "node" : "client";
  }

  /**
   * Returns the client names. A default is added if only nodes were requested, because a cluster
   * needs a client certificate to be usable.
   */
  private Stream<String> clientNames() {
    boolean onlyConsole =
        nodes.isEmpty() && !consoleHosts.isEmpty() && cluster.equals(DEFAULT_CLUSTER);
    return !clients.isEmpty() || (onlyConsole && hasClientOfAnotherCluster())
        ? clients.stream()
        : Stream.of(ConnectionOptions.DEFAULT_CERTIFICATE);
  }

  private boolean hasClientOfAnotherCluster() {
    Path file = TlsFiles.in(out, ConnectionOptions.DEFAULT_CERTIFICATE).certificate();
    try (var pem = Files.newInputStream(file)) {
      var certificate = CertificateFactory.getInstance("X.509").generateCertificate(pem);
      return !CertificateIdentity.of((X509Certificate) certificate).cluster().equals(cluster);
    } catch (IOException
        | GeneralSecurityException
        | CertificateProblemException missingOrUnusable) {
      return false;
    }
  }

  private CertificateIdentity identity(String option, CertificateIdentity.Role role, String name) {
    try {
      return new CertificateIdentity(cluster, role, name.strip());
    } catch (IllegalArgumentException e) {
      throw new UsageException(option + ": " + e.getMessage());
    }
  }
}
