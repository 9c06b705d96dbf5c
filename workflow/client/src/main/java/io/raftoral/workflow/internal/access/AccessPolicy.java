package io.raftoral.workflow.internal.access;

import io.raftoral.workflow.ConfigurationException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The content of an access file. Every line grants something, so skipping an invalid line can only
 * deny access. Immutable.
 */
public final class AccessPolicy {

  private final Map<String, Grant> grants = new HashMap<>();

  /**
   * The keys of the groups that {@linkplain AccessLine#matchesComponent match a component}, by
   * name.
   */
  private final Map<String, String> componentKeys = new HashMap<>();

  /** The valid lines, by line number. */
  private final Map<Integer, AccessLine> parsed = new TreeMap<>();

  private final List<String> problems = new ArrayList<>();
  private final Map<Integer, String> warnings = new TreeMap<>();
  private final String digest;

  AccessPolicy(String text) {
    this(text, line -> false);
  }

  /** Parses a file whose last line grants nothing if {@code isIncomplete} says so. */
  AccessPolicy(String text, Predicate<AccessLine> isIncomplete) {
    Set<String> ambiguous = new HashSet<>();
    Map<String, Integer> firstLines = new HashMap<>();
    Set<String> normalized = new TreeSet<>();
    List<String> lines = text.lines().map(String::strip).toList();
    for (int i = 0; i < lines.size(); i++) {
      String line = lines.get(i);
      if (line.isEmpty() || line.startsWith("#")) {
        continue;
      }
      normalized.add(line);
      try {
        AccessLine valid = AccessLine.parse(line);
        Grant grant = valid.grant();
        int firstLine = firstLines.merge(grant.key(), i + 1, Math::min);
        Grant earlier = grants.put(grant.key(), grant);
        if (earlier != null) {
          ambiguous.add(grant.key());
          throw new ConfigurationException(
              "an earlier line has the same "
                  + grant.caller().credential()
                  + "; list all its roles on one line, such as starter,reader. Until then, line "
                  + firstLine
                  + " grants nothing either");
        }
        parsed.put(
            i + 1,
            i == lines.size() - 1 && isIncomplete.test(valid)
                ? new AccessLine(
                    grant,
                    false,
                    false,
                    "the line may be half written, and grants nothing yet; end it with a line break")
                : valid);
      } catch (ConfigurationException invalid) {
        String advice =
            line.matches("(?s).*[\u00a0\\p{Cf}].*")
                ? "; the line has a non-breaking space or an invisible character"
                : "";
        problems.add("line " + (i + 1) + ": " + invalid.getMessage() + advice);
      }
    }
    grants.keySet().removeAll(ambiguous);
    for (AccessLine line : parsed.values()) {
      if (!line.effective()) {
        grants.remove(line.grant().key());
      } else if (line.matchesComponent()) {
        componentKeys.put(line.grant().caller().user(), line.grant().key());
      }
    }
    collectWarnings();
    digest = Grant.sha256(String.join("\n", normalized));
  }

  private void collectWarnings() {
    boolean hasProxy = grants.values().stream().anyMatch(grant -> grant.proxy() != null);
    parsed.forEach((number, line) -> {
      if (line.warning() != null) {
        warnings.put(number, line.warning());
      } else if (line.needsProxy() && !hasProxy) {
        warnings.put(number, "users and groups have no effect without a valid proxy line");
      }
    });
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

  private Stream<Grant> find(String kind, String name) {
    return Stream.ofNullable(grants.get(Grant.key(kind, DirectoryNames.normalize(name))));
  }

  /** Returns the grants for a comma-separated list of groups. */
  private Stream<Grant> findGroups(String list) {
    return Stream.concat(
        DirectoryNames.groups(list).stream().flatMap(group -> find(Grant.GROUP, group)),
        DirectoryNames.components(list).stream()
            .flatMap(component -> Stream.ofNullable(componentKeys.get(component)))
            .flatMap(key -> Stream.ofNullable(grants.get(key))));
  }

  /**
   * Returns a user that a proxy has authenticated, with the roles of the user and its groups.
   *
   * @param groups the values of the groups header, each a comma-separated list
   */
  public Caller user(String name, List<String> groups, String proxy) {
    Set<AccessRole> roles =
        Stream.concat(find(Grant.USER, name), groups.stream().flatMap(this::findGroups))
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

  /** Whether the file has no valid line. */
  boolean isEmpty() {
    return parsed.isEmpty();
  }

  /** Describes the valid lines that are ambiguous or ineffective. */
  Stream<String> warnings() {
    return warnings.entrySet().stream()
        .map(each -> "line " + each.getKey() + ": " + each.getValue());
  }

  List<String> problems() {
    return List.copyOf(problems);
  }
}
