package io.raftoral.workflow.internal.access;

import static io.raftoral.workflow.internal.access.Grant.CERTIFICATE;
import static io.raftoral.workflow.internal.access.Grant.GROUP;
import static io.raftoral.workflow.internal.access.Grant.TOKEN;
import static io.raftoral.workflow.internal.access.Grant.USER;
import static io.raftoral.workflow.internal.access.Grant.key;
import static io.raftoral.workflow.internal.access.Grant.require;

import io.raftoral.workflow.ConfigurationException;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One parsed line of an access file. Messages never quote the line, because any word may be a
 * token.
 *
 * @param effective false if the line grants nothing
 * @param matchesComponent whether the name also matches one component of an LDAP group
 * @param warning why the line may not do what its author meant
 */
record AccessLine(
    Grant grant, boolean effective, boolean matchesComponent, @Nullable String warning) {
  /** Shorter tokens can be guessed. */
  private static final int MIN_TOKEN_CHARACTERS = 20;

  /** The roles, which may have spaces around their commas, and the rest of the line. */
  private static final Pattern ROLES =
      Pattern.compile("(?s)([^\\s,]++(?:\\s*+,\\s*+[^\\s,]++)*+)\\s++(.*)");

  private static final String IN_QUOTES = "(?:\"([^\"]+)\"|'([^']+)'|“([^”]+)”|‘([^’]+)’)";
  private static final Pattern QUOTED = Pattern.compile("(?s)" + IN_QUOTES + "(?:\\s*+#.*)?");

  /**
   * A token's quoted name, which may have spaces. A token must follow, so that a stray quote never
   * makes a token part of a name, which is logged.
   */
  private static final Pattern QUOTED_TOKEN_NAME =
      Pattern.compile(IN_QUOTES + "\\s++(?=[^\\s=]{" + MIN_TOKEN_CHARACTERS + "})");

  private static final Pattern COMMENT = Pattern.compile("\\s#(\\s|\\z)");

  /** A comment that is set apart, unlike the end of a name such as {@code Team #1}. */
  private static final Pattern ALIGNED_COMMENT = Pattern.compile("(\t|\\s\\s)#");

  /** Signs of a comment, several names, a wildcard, a stray quote or an invisible character. */
  private static final Pattern SUSPECT =
      Pattern.compile("\\s(#|//|--|[\\w-]++=)|#\\s|@[^\\s@]*+\\s|^['‘@]|[;*\"“”\t\u00a0\\p{Cf}]");

  /** A variable of a shell, Kubernetes, Windows or a template. */
  private static final Pattern PLACEHOLDER =
      Pattern.compile(
          "\\$\\{\\w[^{}]*+}|^(\\$[A-Z]++_[A-Z0-9_]++|\\$\\(\\w++\\)|%[A-Z0-9_]++%|\\$?\\{\\{.*}})$");

  /** Signs of a stray quote, an invisible character, or a placeholder that may also be a token. */
  private static final Pattern SUSPECT_TOKEN =
      Pattern.compile(
          "^[\"'“‘]|[\"'”’]$|[\u00a0\\p{Cf}]|^(<.*>|__\\w+__|@[\\w.-]++@|#\\{.*}#?|\\$[a-z]++_\\w++)$");

  private static final String UNEXPANDED =
      " is an unexpanded variable; write its value into the file";

  /** Parses a line, or throws {@link ConfigurationException}. */
  static AccessLine parse(String line) {
    String usage = "write \"ROLE KIND NAME\", where KIND is certificate, token, user or group";
    Matcher start = ROLES.matcher(line);
    require(start.matches(), usage);
    String roles = start.group(1).replaceAll("\\s", "").toLowerCase(Locale.ROOT);
    String[] rest = start.group(2).split("\\s+", 2);
    require(rest.length == 2, usage);
    String kind = rest[0].toLowerCase(Locale.ROOT);
    return switch (kind) {
      case CERTIFICATE -> certificate(words(roles, kind, rest[1]));
      case TOKEN -> token(words(roles, kind, rest[1]));
      case USER, GROUP -> directoryEntry(Grant.roles(roles), kind, rest[1]);
      default -> throw new ConfigurationException(usage);
    };
  }

  /** Returns the words before the comment. A token and its name may themselves start with #. */
  private static List<String> words(String roles, String kind, String rest) {
    List<String> words = new ArrayList<>(List.of(roles, kind));
    Matcher name = QUOTED_TOKEN_NAME.matcher(rest);
    int next = 0;
    if (kind.equals(TOKEN) && name.lookingAt()) {
      words.add(unquote(name.group().strip()));
      next = name.end();
    }
    for (String word : rest.substring(next).split("\\s+", -1)) {
      if (word.startsWith("#") && words.size() >= (kind.equals(TOKEN) ? 4 : 3)) {
        break;
      }
      words.add(word);
    }
    return words;
  }

  private static AccessLine certificate(List<String> words) {
    String name = unquote(words.get(2));
    require(Grant.areNames(List.of(name)), "give one client name, without the urn:raftoral prefix");
    words.set(2, name);
    Grant grant = Grant.credential(key(CERTIFICATE, name), words, 3);
    return new AccessLine(grant, true, false, null);
  }

  private static AccessLine token(List<String> words) {
    require(
        words.size() > 3 && !words.get(3).matches("(tasks|user-header|groups-header)=.*"),
        "write the token after its name");
    String token = unquote(words.get(3));
    boolean unexpanded = PLACEHOLDER.matcher(token).find();
    String tooShort =
        "a token needs at least "
            + MIN_TOKEN_CHARACTERS
            + " characters, such as openssl rand -hex 24 prints";
    require(
        token.length() >= MIN_TOKEN_CHARACTERS, unexpanded ? "the token" + UNEXPANDED : tooShort);
    Grant grant = Grant.credential(key(TOKEN, token), words, 4);
    if (unexpanded) {
      return new AccessLine(
          grant, false, false, "the token grants nothing, because it" + UNEXPANDED);
    }
    return new AccessLine(
        grant,
        true,
        false,
        SUSPECT_TOKEN.matcher(token).find()
            ? "the token is valid and matches literally, but looks like a placeholder, or has a stray quote or an invisible character; replace it"
            : null);
  }

  /** Parses a user or group, whose name may contain spaces. */
  private static AccessLine directoryEntry(Set<AccessRole> roles, String kind, String rest) {
    require(!roles.contains(AccessRole.WORKER), "a worker needs a token or a certificate");
    boolean quoted = QUOTED.matcher(rest).matches();
    String uncommented = quoted ? rest : before(COMMENT, " " + rest);
    String name = quoted ? unquote(rest) : before(ALIGNED_COMMENT, uncommented);
    String[] words = name.split("\\s+", 2);
    if (!quoted
        && words.length == 2
        && words[1].startsWith("#")
        && DirectoryNames.isEmail(words[0])) {
      name = words[0];
    }
    require(
        !name.isEmpty()
            && (kind.equals(GROUP) ? DirectoryNames.groups(name).size() == 1 : !name.contains(",")),
        "give one name per line; only a group's LDAP name, such as CN=Ops,DC=example, may have commas");
    String warning = null;
    if (PLACEHOLDER.matcher(name).find()) {
      warning = "the name" + UNEXPANDED;
    } else if (!quoted && kind.equals(GROUP) && DirectoryNames.isFragment(name)) {
      warning =
          "the name matches every LDAP group that has this component; write the full name, such as CN=Ops,OU=Groups,DC=example";
    } else if (!Normalizer.isNormalized(name, Normalizer.Form.NFC) || name.contains("\ufffd")) {
      // Normalizing would let the Kelvin sign impersonate a K.
      warning =
          "the name has a decomposed or damaged accent, and matches only if the proxy sends the same characters; type the name again";
    } else if (!quoted
        && DirectoryNames.components(name).stream().anyMatch(SUSPECT.asPredicate())) {
      warning =
          "the rest of the line is one literal name, including its special or invisible characters; put the name in double quotes, and any # comment after them";
    }
    return new AccessLine(
        new Grant(
            key(kind, DirectoryNames.normalize(name)), new Caller(name, kind, roles, null), null),
        true,
        kind.equals(GROUP) && name.equals(uncommented),
        warning);
  }

  private static String before(Pattern end, String text) {
    return end.split(text, 2)[0].trim();
  }

  private static String unquote(String text) {
    Matcher quoted = QUOTED.matcher(text);
    return quoted.matches() ? quoted.replaceFirst("$1$2$3$4") : text;
  }

  /** Whether the line names a user or group, and so applies only behind a proxy. */
  boolean needsProxy() {
    return Set.of(USER, GROUP).contains(grant.caller().credential());
  }

  /** Whether the line may grant more than intended if it lacks the end of a name or an option. */
  boolean isUnsafeIfCut() {
    Caller caller = grant.caller();
    return caller.tasks() == null
        && (!caller.credential().equals(TOKEN)
            || grant.proxy() != null
            || caller.roles().contains(AccessRole.WORKER));
  }
}
