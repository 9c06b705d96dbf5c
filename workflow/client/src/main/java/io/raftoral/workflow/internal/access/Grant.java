package io.raftoral.workflow.internal.access;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.internal.support.Sha256;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What one {@linkplain AccessLine line} of an access file allows.
 *
 * @param key the credential; see {@link #key(String, String)}
 * @param proxy the headers of a trusted proxy, which has no roles itself; null for other callers
 */
public record Grant(String key, Caller caller, @Nullable ProxyHeaders proxy) {
  static final String CERTIFICATE = "certificate";
  static final String TOKEN = "token";
  static final String USER = "user";
  static final String GROUP = "group";

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,128}");

  /** The names of the headers in which a proxy identifies its user. */
  public record ProxyHeaders(String user, String groups) {}

  /** Tokens are looked up by digest, so the lookup time reveals nothing about them. */
  static String key(String kind, String value) {
    return kind + " " + (kind.equals(TOKEN) ? sha256(value) : value);
  }

  /** Creates the grant of a certificate or token from the words of its line. */
  static Grant credential(String key, List<String> words, int firstOption) {
    Map<String, String> options = new HashMap<>();
    for (String option : words.subList(firstOption, words.size())) {
      String[] parts = option.split("=", 2);
      require(
          parts.length == 2 && options.put(parts[0], parts[1]) == null,
          "the line may end only with options such as tasks=a,b, each given once");
    }
    if (words.getFirst().equals("proxy")) {
      ProxyHeaders headers =
          new ProxyHeaders(
              Objects.requireNonNullElse(options.remove("user-header"), "X-Forwarded-User"),
              Objects.requireNonNullElse(options.remove("groups-header"), "X-Forwarded-Groups"));
      require(
          options.isEmpty() && areNames(List.of(headers.user(), headers.groups())),
          "a proxy's options are user-header=NAME and groups-header=NAME");
      return new Grant(key, new Caller(words.get(2), words.get(1), Set.of(), null), headers);
    }
    Set<AccessRole> roles = roles(words.getFirst());
    String limit = options.remove("tasks");
    require(options.isEmpty(), "the only option is tasks=NAME,NAME");
    Set<String> tasks = null;
    if (limit != null) {
      require(
          roles.contains(AccessRole.WORKER) && !roles.contains(AccessRole.OPERATOR),
          "tasks= applies only to a worker that is not an operator");
      List<String> names = List.of(limit.split(",", -1));
      require(areNames(names), "tasks= takes exact task names, separated by commas");
      tasks = Set.copyOf(names);
    }
    return new Grant(key, new Caller(words.get(2), words.get(1), roles, tasks), null);
  }

  static boolean areNames(List<String> names) {
    return names.stream().allMatch(NAME.asMatchPredicate());
  }

  static Set<AccessRole> roles(String list) {
    Set<AccessRole> roles = EnumSet.noneOf(AccessRole.class);
    for (String word : list.split(",", -1)) {
      roles.add(
          Arrays.stream(AccessRole.values())
              .filter(role -> role.word().equals(word))
              .findFirst()
              .orElseThrow(() ->
                  new ConfigurationException(
                      "the role must be operator, reader, starter or worker")));
    }
    return Set.copyOf(roles);
  }

  static void require(boolean condition, String advice) {
    if (!condition) {
      throw new ConfigurationException(advice);
    }
  }

  static String sha256(String text) {
    return Sha256.hex(text.getBytes(StandardCharsets.UTF_8));
  }
}
