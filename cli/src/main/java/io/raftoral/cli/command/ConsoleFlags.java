package io.raftoral.cli.command;

import io.raftoral.workflow.ConsoleOptions;
import io.raftoral.workflow.Tls;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The console and access control options of {@code node} and {@code console}. */
public final class ConsoleFlags {
  /** The base name of the files that {@code certs --console} writes. */
  static final String CERTIFICATE = "console";

  static final String DEFAULT_ADDRESS = "127.0.0.1:7180";

  @Option(
      names = "--console-tls",
      paramLabel = "DIR",
      description = {
        "Serve the console over TLS, with console.pem and console.key from this directory; ca.pem verifies"
            + " client certificates.",
        "Required for access from other hosts; see certs --console."
      })
  private @Nullable Path tls;

  @Option(
      names = "--console-hosts",
      paramLabel = "NAMES",
      split = ",",
      description = "Additional host names that browsers use for the console, such as a proxy's.")
  private List<String> hosts = List.of();

  @Option(
      names = "--console-values",
      description = "Show decrypted values to all console users. Needs --keys.")
  private boolean values;

  @Option(
      names = "--access-file",
      paramLabel = "FILE",
      description =
          "Grant roles to certificates, tokens and single sign-on users, and deny all others;"
              + " see docs/security.md.")
  private @Nullable Path accessFile;

  @Spec(Spec.Target.MIXEE)
  private @Nullable CommandSpec command;

  /** Ignoring these options would leave the console open. */
  @Option(
      names = {"--console-tokens", "--console-readers"},
      arity = "0..1",
      hidden = true)
  void refuseRemovedOption(String value) {
    throw new ParameterException(
        Objects.requireNonNull(command).commandLine(),
        "--console-tokens and --console-readers were removed: use --access-file, with lines such as"
            + " \"operator token NAME TOKEN\" and \"reader certificate NAME\". A node then needs --tls; see docs/security.md");
  }

  /** Returns the value of {@code --access-file}. */
  public @Nullable Path accessFile() {
    return accessFile;
  }

  /** Returns the options of a console that listens on the given address. */
  public ConsoleOptions options(String listen) {
    return new ConsoleOptions(listen, tls == null ? null : Tls.in(tls, CERTIFICATE), hosts, values);
  }
}
