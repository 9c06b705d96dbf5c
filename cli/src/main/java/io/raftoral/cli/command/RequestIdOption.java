package io.raftoral.cli.command;

import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The {@code --request-id} option. */
final class RequestIdOption {
  static final String NAME = "--request-id";

  @Option(
      names = NAME,
      paramLabel = "TEXT",
      description =
          "Idempotency key: requests with the same ID are applied once (default: a new ID).")
  private @Nullable String id;

  /** Returns the given ID, or a new one, which it keeps for {@link CommandFailures}. */
  String value() {
    if (id == null) {
      id = UUID.randomUUID().toString();
    }
    return id;
  }
}
