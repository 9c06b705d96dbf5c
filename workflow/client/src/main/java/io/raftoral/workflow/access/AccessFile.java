package io.raftoral.workflow.access;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.base.TextInput;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * An access file or a token file that is reloaded when it changes. An invalid update never leaves
 * the previous version in force, because the update may have revoked a credential. Thread-safe.
 */
public final class AccessFile implements AutoCloseable {
  private static final Logger LOG = QueuedLog.of(AccessFile.class);
  private static final long POLL_MS = 500;
  private static final int MAX_BYTES = 1 << 20;

  private final Path file;
  private final boolean tokensOnly;
  private final CountDownLatch closed = new CountDownLatch(1);
  private volatile Version current;

  /** The result of the previous poll. */
  private volatile Version polled;

  /**
   * One reading of the file.
   *
   * @param id the hash of the content, or the read error
   * @param policy null if the file is unreadable
   * @param problem the read error or the first invalid line; null if there is none
   */
  private record Version(String id, @Nullable AccessPolicy policy, @Nullable String problem) {}

  private AccessFile(Path file, boolean tokensOnly) {
    this.file = file;
    this.tokensOnly = tokensOnly;
    Version first = load(null);
    if (first.problem() != null) {
      throw new ConfigurationException(first.problem());
    }
    current = first;
    polled = first;
  }

  /** Reads an access file, or throws {@link ConfigurationException}. */
  public static AccessFile read(Path file) {
    return new AccessFile(file, false);
  }

  /** Reads a console's token file, or throws {@link ConfigurationException}. */
  public static AccessFile readTokens(Path file) {
    AccessFile tokens = new AccessFile(file, true);
    if (tokens.policy().isEmpty()) {
      throw new ConfigurationException(
          "console: " + file + " has no tokens; write \"operator NAME TOKEN\", one per line");
    }
    return tokens;
  }

  /** Polls the file until {@link #close}, on a thread that overload cannot delay. */
  public void watch() {
    // A pipe, such as a shell's process substitution, can be read only once.
    if (Files.exists(file) && !Files.isRegularFile(file)) {
      return;
    }
    Thread.ofPlatform()
        .daemon()
        .name("raftoral-access-file")
        .start(
            () -> {
              try {
                while (!closed.await(POLL_MS, TimeUnit.MILLISECONDS)) {
                  poll();
                }
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
            });
  }

  /** Applies a change once two consecutive polls agree, which skips half-written files. */
  public void poll() {
    Version previous = polled;
    Version latest = load(previous);
    polled = latest;
    if (latest.id().equals(previous.id()) && !latest.id().equals(current.id())) {
      current = latest;
      if (latest.problem() == null) {
        LOG.info("Reloaded {}", file);
      }
      warnings().forEach(warning -> LOG.error("{}", warning));
    }
  }

  private Version load(@Nullable Version previous) {
    String name = (tokensOnly ? "console tokens " : "access file ") + file;
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(MAX_BYTES + 1);
      if (bytes.length > MAX_BYTES) {
        throw new IOException("it is larger than 1 MiB");
      }
      String text = TextInput.decode(bytes);
      String id = Grant.sha256(text);
      if (previous != null && previous.id().equals(id)) {
        return previous;
      }
      AccessPolicy policy = new AccessPolicy(text, tokensOnly);
      List<String> problems = policy.problems();
      return new Version(id, policy, problems.isEmpty() ? null : name + ", " + problems.getFirst());
    } catch (IOException e) {
      String problem =
          e instanceof TextInput.NotTextException binary
              ? binary.in(name)
              : name + " cannot be read: " + e;
      return new Version(problem, null, problem);
    }
  }

  /**
   * Returns the current policy without blocking.
   *
   * @throws RefusedException with a retryable code while the file is unreadable
   */
  public AccessPolicy policy() {
    AccessPolicy policy = current.policy();
    if (policy == null) {
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE,
          "the server cannot read its access rules; see its log, and try again");
    }
    return policy;
  }

  /** Returns a non-empty string that is equal for files with the same rules. */
  public String digest() {
    AccessPolicy policy = current.policy();
    return policy == null ? "unreadable" : policy.digest();
  }

  /** Returns what an operator must fix in the file. */
  public List<String> warnings() {
    Version version = current;
    if (version.problem() == null) {
      return List.of();
    }
    return List.of(
        version.problem()
            + (version.policy() == null
                ? "; its clients are refused until it is readable"
                : "; invalid lines grant nothing"));
  }

  @Override
  public void close() {
    closed.countDown();
  }
}
