package io.raftoral.workflow.access;

import io.raftoral.workflow.ConfigurationException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The content of an access file. Every line grants something, so skipping an invalid line can only
 * deny access. Immutable.
 */
public final class AccessPolicy {
  private final Map<String, Grant> grants = new HashMap<>();
  private final List<String> problems = new ArrayList<>();
  private final String digest;

  /** Parses an access file, or a token file if {@code tokensOnly} is set. */
  AccessPolicy(String text, boolean tokensOnly) {
    Set<String> ambiguous = new HashSet<>();
    Set<String> normalized = new TreeSet<>();
    List<String> lines = text.lines().map(String::strip).toList();
    for (int i = 0; i < lines.size(); i++) {
      String line = lines.get(i);
      if (line.isEmpty() || line.startsWith("#")) {
        continue;
      }
      normalized.add(line);
      try {
        Grant grant = tokensOnly ? Grant.parseToken(line) : Grant.parse(line);
        Grant earlier = grants.put(grant.key(), grant);
        if (earlier != null && !(tokensOnly && mayReplace(earlier.caller(), grant.caller()))) {
          ambiguous.add(grant.key());
          throw new ConfigurationException(
              "an earlier line has the same "
                  + grant.caller().credential()
                  + "; list all its roles on one line, such as starter,reader");
        }
      } catch (ConfigurationException invalid) {
        problems.add("line " + (i + 1) + ": " + invalid.getMessage());
      }
    }
    grants.keySet().removeAll(ambiguous);
    digest = Grant.sha256(String.join("\n", normalized));
  }

  /**
   * Whether a later line may replace an earlier line with the same token, as in token files of
   * release 0.4.0. Both must allow the same tasks, and either have the same roles or both allow
   * reading.
   */
  private static boolean mayReplace(Caller earlier, Caller later) {
    return Objects.equals(earlier.tasks(), later.tasks())
        && (earlier.roles().equals(later.roles())
            || earlier.has(Permission.READ) && later.has(Permission.READ));
  }

  /** Returns the grant of a client certificate, which has no roles if it is not listed. */
  public Grant certificate(String name) {
    String key = Grant.key(Grant.CERTIFICATE, name);
    Grant listed = grants.get(key);
    return listed != null
        ? listed
        : new Grant(key, new Caller(name, Grant.CERTIFICATE, Set.of(), null), null);
  }

  /** Returns the grant of a token, or null if the token is unknown. */
  public @Nullable Grant token(String token) {
    return grants.get(Grant.key(Grant.TOKEN, token));
  }

  /** Returns a user that a proxy has authenticated, with the roles of the user and its groups. */
  public Caller user(String name, List<String> groups, String proxy) {
    Set<AccessRole> roles =
        Stream.concat(
                Stream.of(Grant.key(Grant.USER, name)),
                groups.stream().map(group -> Grant.key(Grant.GROUP, group)))
            .flatMap(key -> Stream.ofNullable(grants.get(key)))
            .flatMap(grant -> grant.caller().roles().stream())
            .collect(Collectors.toUnmodifiableSet());
    return new Caller(name, "proxy " + proxy, roles, null);
  }

  /**
   * Returns a hash that ignores comments and line order. The hashed lines include tokens, so the
   * hash must not be published.
   */
  public String digest() {
    return digest;
  }

  boolean isEmpty() {
    return grants.isEmpty();
  }

  List<String> problems() {
    return List.copyOf(problems);
  }
}
