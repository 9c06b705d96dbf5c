package io.raftoral.workflow.internal.access;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.base.Texts;
import java.io.CharConversionException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * An access file that is reloaded when it changes. An invalid update never leaves the previous
 * version in force, because the update may have revoked a credential. Thread-safe.
 *
 * <p>A file that is rewritten in place can be read at any length. Each line only grants, so missing
 * lines are safe, but a cut line is not: {@code eng-oncall} becomes {@code eng}. A new last line
 * without a line break is therefore withheld while it is the start of a known line. Otherwise, if
 * it ends in a name or may lack an option, it is withheld until the file has settled.
 */
public final class AccessFile implements AutoCloseable {
  private static final Logger LOG = QueuedLog.of(AccessFile.class);
  private static final long POLL_MS = 500;
  private static final int MAX_BYTES = 1 << 20;
  private static final int MAX_WARNINGS = 10;

  /** The number of polls without a change after which a file has settled: ten seconds. */
  static final int SETTLE_POLLS = 20;

  private final Path file;

  private final CountDownLatch closed = new CountDownLatch(1);
  private volatile Version current;

  /** The result of the previous poll. */
  @GuardedBy("this")
  private Content polled;

  @GuardedBy("this")
  private long unchangedPolls = SETTLE_POLLS;

  /** The last text that did not look like an unfinished write. */
  @GuardedBy("this")
  private String knownText;

  /** One reading of the file. The text is empty after an error. */
  private record Content(String text, @Nullable String error) {}

  /**
   * The rules in force.
   *
   * @param policy null if clients must try again later
   */
  private record Version(@Nullable AccessPolicy policy, List<String> warnings) {}

  private AccessFile(Path file) {
    this.file = file;

    polled = load();
    if (polled.error() != null) {
      throw new ConfigurationException(polled.error());
    }
    knownText = polled.text();
    AccessPolicy policy = new AccessPolicy(knownText);
    if (!policy.problems().isEmpty()) {
      throw new ConfigurationException(name() + ", " + policy.problems().getFirst());
    }
    current = versionOf(policy);
    warnings().forEach(warning -> LOG.warn("{}", warning));
  }

  /** Reads an access file, or throws {@link ConfigurationException}. */
  public static AccessFile read(Path file) {
    return new AccessFile(file);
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
        .start(() -> {
          try {
            while (closed.getCount() > 0) {
              try {
                if (!closed.await(POLL_MS, TimeUnit.MILLISECONDS)) {
                  poll();
                }
              } catch (OutOfMemoryError e) {
                // Revocations must still take effect afterwards.
                repeatPolls();
              }
            }
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        });
  }

  private synchronized void repeatPolls() {
    unchangedPolls = 0;
  }

  /** Applies a change once two consecutive polls agree, and again when the file has settled. */
  public synchronized void poll() {
    Content latest = load();
    unchangedPolls = latest.equals(polled) ? unchangedPolls + 1 : 0;
    polled = latest;
    if (unchangedPolls != 1 && unchangedPolls != SETTLE_POLLS) {
      return;
    }
    List<String> logged = warnings();
    current = interpret(latest, unchangedPolls == SETTLE_POLLS);
    if (unchangedPolls == 1 || !logged.equals(warnings())) {
      AccessPolicy policy = current.policy();
      if (policy != null && policy.problems().isEmpty()) {
        LOG.info("Reloaded {}", file);
        warnings().forEach(warning -> LOG.warn("{}", warning));
      } else {
        warnings().forEach(warning -> LOG.error("{}", warning));
      }
    }
  }

  @GuardedBy("this")
  private Version interpret(Content content, boolean settled) {
    String text = content.text();
    if (content.error() != null) {
      return new Version(
          null, List.of(content.error() + "; its clients are refused until it is readable"));
    }
    if (text.isBlank() && !settled) {
      return new Version(null, List.of(name() + " is empty; its clients are refused"));
    }
    String last =
        text.substring(Math.max(text.lastIndexOf('\n'), text.lastIndexOf('\r')) + 1).strip();
    List<String> knownLines = knownText.lines().map(String::strip).toList();
    boolean isNew = !last.isEmpty() && !knownLines.contains(last);
    boolean isCut = isNew && knownLines.stream().anyMatch(line -> line.startsWith(last));
    if (!knownText.startsWith(text) && !isCut && (settled || !isNew)) {
      knownText = text;
    }
    return versionOf(
        new AccessPolicy(text, line -> isCut || isNew && !settled && line.isUnsafeIfCut()));
  }

  private Version versionOf(AccessPolicy policy) {
    return new Version(
        policy,
        Stream.concat(
                policy.problems().stream()
                    .limit(1)
                    .map(problem -> problem + "; invalid lines grant nothing"),
                policy.warnings())
            .limit(MAX_WARNINGS)
            .map(warning -> name() + ", " + warning)
            .toList());
  }

  private String name() {
    return "access file " + file;
  }

  private Content load() {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(MAX_BYTES + 1);
      if (bytes.length > MAX_BYTES) {
        throw new IOException("it is larger than 1 MiB");
      }
      return new Content(Texts.fromUtf8(bytes), null);
    } catch (CharConversionException binary) {
      return new Content("", name() + ", " + binary.getMessage());
    } catch (IOException e) {
      return new Content("", name() + " cannot be read: " + e);
    }
  }

  /**
   * Returns the current policy without blocking.
   *
   * @throws RefusedException with a retryable code while the file is unreadable, or has just been
   *     emptied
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
    return current.warnings();
  }

  @Override
  public void close() {
    closed.countDown();
  }
}
