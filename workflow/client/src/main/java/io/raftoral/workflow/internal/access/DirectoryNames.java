package io.raftoral.workflow.internal.access;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Compares the names of users and groups. Proxies join groups with commas, which also separate the
 * components of an LDAP distinguished name, so an LDAP parser cannot read their lists.
 */
final class DirectoryNames {
  private static final Pattern COMPONENT = Pattern.compile("(?is)[a-z]++ *+=.+");
  private static final Pattern COMMON_COMPONENT = Pattern.compile("(?is)(cn|ou|o|dc) *+=.+");
  private static final Pattern EMAIL = Pattern.compile("[^\\s@]++@[^\\s@]++");
  private static final Pattern UPPER_CASE = Pattern.compile("[A-Z]+");

  private DirectoryNames() {}

  /** Splits a list at every comma that no backslash escapes. */
  static List<String> components(String list) {
    List<String> components = new ArrayList<>();
    int start = 0;
    boolean escaped = false;
    for (int i = 0; i < list.length(); i++) {
      if (list.charAt(i) == ',' && !escaped) {
        components.add(list.substring(start, i).trim());
        start = i + 1;
      }
      escaped = !escaped && list.charAt(i) == '\\';
    }
    components.add(list.substring(start).trim());
    return components;
  }

  /** Splits a list into groups, and keeps the components of each distinguished name together. */
  static List<String> groups(String list) {
    List<String> components = components(list);
    List<String> groups = new ArrayList<>();
    int start = 0;
    for (int i = 1; i <= components.size(); i++) {
      if (i == components.size() || !continues(components.get(i - 1), components.get(i))) {
        groups.add(String.join(",", components.subList(start, i)));
        start = i;
      }
    }
    return groups;
  }

  /** A distinguished name has its common names first, and its domain components last. */
  private static boolean continues(String previous, String next) {
    String before = attribute(previous);
    String after = attribute(next);
    return !before.isEmpty()
        && !after.isEmpty()
        && (before.equals(after) || !before.equals("dc") && !after.equals("cn"));
  }

  private static String attribute(String component) {
    return COMPONENT.matcher(component).matches()
        ? lowerCase(component.substring(0, component.indexOf('=')).trim())
        : "";
  }

  /** Whether a name is one component of a distinguished name, such as {@code CN=Admins}. */
  static boolean isFragment(String name) {
    return COMMON_COMPONENT.matcher(name).matches() && components(name).size() == 1;
  }

  static boolean isEmail(String name) {
    return EMAIL.matcher(name).matches();
  }

  /**
   * Returns the form in which all spellings of an e-mail address or distinguished name are equal.
   */
  static String normalize(String name) {
    List<String> components = components(name);
    if (components.size() == 1) {
      return isEmail(name) ? lowerCase(name) : name;
    }
    return components.stream()
        .map(
            each -> attribute(each) + "=" + lowerCase(each.substring(each.indexOf('=') + 1).trim()))
        .collect(Collectors.joining(","));
  }

  /** Folds only ASCII letters. Unicode folding would let the Kelvin sign impersonate a k. */
  private static String lowerCase(String name) {
    return UPPER_CASE.matcher(name).replaceAll(letters -> letters.group().toLowerCase(Locale.ROOT));
  }
}
