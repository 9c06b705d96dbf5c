package io.raftoral.console.web;

import io.raftoral.console.web.Caller.Role;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.base.TextInput;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tokens and whose they are, from a file with a line for each: {@code operator mia TOKEN}, {@code
 * reader wallboard TOKEN} or {@code worker renderer TOKEN}. Empty lines and those that begin with
 * {@code #} say nothing.
 */
public final class Tokens {
  /** Shorter ones can be guessed. */
  static final int MIN_CHARACTERS = 20;

  /**
   * Only digests are kept: neither a heap dump nor the time that a comparison takes shows a token.
   */
  private record Known(byte[] digest, Caller caller) {
    /** Returns whether a worker's token would also grant another role. */
    boolean conflictsWith(Known other) {
      return Arrays.equals(digest, other.digest)
          && (caller.role() == Role.WORKER) != (other.caller.role() == Role.WORKER);
    }
  }

  private final List<Known> known;

  private Tokens(List<Known> known) {
    this.known = known;
  }

  /**
   * Reads the file.
   *
   * @throws ConfigurationException if it cannot be read, or a line has another form
   */
  public static Tokens read(Path file) {
    List<String> lines;
    try {
      lines = TextInput.read(file).lines().toList();
    } catch (TextInput.NotTextException e) {
      throw new ConfigurationException("console: tokens: " + e.in(file.toString()), e);
    } catch (IOException e) {
      throw new ConfigurationException(
          "console: the tokens in " + file + " cannot be read: " + e, e);
    }
    List<Known> known = new ArrayList<>();
    for (int i = 0; i < lines.size(); i++) {
      String line = lines.get(i).strip();
      if (!line.isEmpty() && !line.startsWith("#")) {
        String where = file + ", line " + (i + 1);
        Known added = parse(where, line.split("\\s+"));
        if (known.stream().anyMatch(added::conflictsWith)) {
          throw new ConfigurationException(
              "console: "
                  + where
                  + ": an earlier line gives this token another role; give each role its own token");
        }
        known.add(added);
      }
    }
    if (known.isEmpty()) {
      throw new ConfigurationException(
          "console: " + file + " has no tokens; write \"operator NAME TOKEN\", one per line");
    }
    return new Tokens(known);
  }

  private static Known parse(String where, String[] words) {
    Role role =
        Arrays.stream(Role.values())
            .filter(each -> each.word().equals(words[0]))
            .findFirst()
            .orElse(null);
    if (words.length != 3 || role == null) {
      throw new ConfigurationException(
          "console: "
              + where
              + ": write \"ROLE NAME TOKEN\", where ROLE is operator, reader or worker");
    }
    if (words[2].length() < MIN_CHARACTERS) {
      throw new ConfigurationException(
          "console: "
              + where
              + ": a token needs at least "
              + MIN_CHARACTERS
              + " characters, such as openssl rand -hex 24 prints");
    }
    return new Known(digest(words[2]), new Caller(words[1], role));
  }

  /** The name that a token was given, null if there is no such token. */
  @Nullable Caller find(String token) {
    byte[] digest = digest(token);
    Caller found = null;
    for (Known each : known) {
      if (MessageDigest.isEqual(each.digest(), digest)) {
        found = each.caller();
      }
    }
    return found;
  }

  private static byte[] digest(String token) {
    try {
      return MessageDigest.getInstance("SHA-256").digest(token.getBytes(StandardCharsets.UTF_8));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java has SHA-256", e);
    }
  }
}
