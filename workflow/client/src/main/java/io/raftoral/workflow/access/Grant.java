package io.raftoral.workflow.access;

import io.raftoral.workflow.ConfigurationException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One line of an access file. Parse errors never quote the line, because any word may be a token.
 *
 * @param key the credential; see {@link #key(String, String)}
 * @param proxy the headers of a trusted proxy, which has no roles itself; null for other callers
 */
public record Grant(String key, Caller caller, @Nullable ProxyHeaders proxy) {
  static final String CERTIFICATE = "certificate";
  static final String TOKEN = "token";
  static final String USER = "user";
  static final String GROUP = "group";

  /** Shorter tokens can be guessed. */
  private static final int MIN_TOKEN_CHARACTERS = 20;

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,128}");

  /** The names of the headers in which a proxy identifies its user. */
  public record ProxyHeaders(String user, String groups) {}

  /** Tokens are looked up by digest, so the lookup time reveals nothing about them. */
  static String key(String kind, String value) {
    return kind + " " + (kind.equals(TOKEN) ? sha256(value) : value);
  }

  /** Parses a line of a token file, which omits the word "token". */
  static Grant parseToken(String line) {
    List<String> words = new ArrayList<>(List.of(line.split("\\s+")));
    require(words.size() >= 3 && !words.getFirst().equals("proxy"), "write \"ROLE NAME TOKEN\"");
    words.add(1, TOKEN);
    return parse(String.join(" ", words));
  }

  /** Parses a line, or throws {@link ConfigurationException}. */
  static Grant parse(String line) {
    List<String> words = List.of(line.split("\\s+"));
    require(
        words.size() >= 3 && Set.of(CERTIFICATE, TOKEN, USER, GROUP).contains(words.get(1)),
        "write \"ROLE KIND NAME\", where KIND is certificate, token, user or group");
    String kind = words.get(1);
    String name = words.get(2);
    if (kind.equals(CERTIFICATE)) {
      require(
          NAME.matcher(name).matches(), "give one client name, without the urn:raftoral prefix");
      return credential(key(kind, name), words, 3);
    }
    if (kind.equals(TOKEN)) {
      require(
          words.size() > 3 && !words.get(3).matches("(tasks|user-header|groups-header)=.*"),
          "write the token after its name");
      require(
          words.get(3).length() >= MIN_TOKEN_CHARACTERS,
          "a token needs at least "
              + MIN_TOKEN_CHARACTERS
              + " characters, such as openssl rand -hex 24 prints");
      return credential(key(kind, words.get(3)), words, 4);
    }
    Set<AccessRole> roles = roles(words.getFirst());
    require(!roles.contains(AccessRole.WORKER), "a worker needs a token or a certificate");
    // Directories allow spaces in these names.
    String fullName = line.split("\\s+", 3)[2];
    require(
        !fullName.contains(",") && !words.contains("#"),
        "give one name per line, without a comment");
    return new Grant(key(kind, fullName), new Caller(fullName, kind, roles, null), null);
  }

  private static Grant credential(String key, List<String> words, int firstOption) {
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

  private static boolean areNames(List<String> names) {
    return names.stream().allMatch(NAME.asMatchPredicate());
  }

  private static Set<AccessRole> roles(String list) {
    Set<AccessRole> roles = EnumSet.noneOf(AccessRole.class);
    for (String word : list.split(",", -1)) {
      roles.add(
          Arrays.stream(AccessRole.values())
              .filter(role -> role.word().equals(word))
              .findFirst()
              .orElseThrow(
                  () ->
                      new ConfigurationException(
                          "the role must be operator, reader, starter or worker")));
    }
    return Set.copyOf(roles);
  }

  private static void require(boolean condition, String advice) {
    if (!condition) {
      throw new ConfigurationException(advice);
    }
  }

  static String sha256(String text) {
    try {
      return HexFormat.of()
          .formatHex(
              MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java runtime has SHA-256", e);
    }
  }
}
