package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.lint.Rule;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A file with one rule per line, such as {@code clock com.acme.Ticks#now(String)}. The rule {@code
 * pure} declares a pure function. Omitting the parentheses matches all overloads, omitting the
 * method matches the whole class, and a star is a wildcard. {@code {a|b}} repeats the line for each
 * alternative. The most specific line wins.
 */
final class RuleFile {
  private static final Pattern COMMENT = Pattern.compile("(?:#(?= )|^#|\0).*");
  private static final Pattern WHITESPACE = Pattern.compile("\\s+");
  private static final Pattern TARGET = Pattern.compile("[\\w.$*]+(#[\\w*]+(\\([^()]*\\))?)?");
  private static final Pattern ALTERNATIVES = Pattern.compile("\\{([^{}]*)}");

  private final Map<String, List<Line>> classes = new HashMap<>();
  private final List<Line> patterns = new ArrayList<>();

  /**
   * One parsed rule.
   *
   * @param rule null if the call is pure
   * @param prefix the prefix before the first star, for a fast mismatch
   * @param method empty for all methods of the class
   * @param parameters null for all methods of that name
   */
  record Line(
      @Nullable Rule rule,
      String type,
      @Nullable Pattern pattern,
      String prefix,
      String method,
      @Nullable String parameters) {
    /** Returns the line's specificity. */
    int weight() {
      return type.length() + (method.isEmpty() ? 0 : 1_000) + (parameters == null ? 0 : 1_000);
    }

    private boolean isFor(String name, String descriptor) {
      return (method.isEmpty() || matches(method, name))
          && (parameters == null || matches(parameters, simple(descriptor)));
    }

    private static boolean matches(String wanted, String text) {
      int star = wanted.indexOf('*');
      return star < 0
          ? wanted.equals(text)
          : text.startsWith(wanted.substring(0, star))
              && text.substring(star).endsWith(wanted.substring(star + 1));
    }
  }

  /**
   * Reads a file.
   *
   * @param location its name in messages
   * @throws ConfigurationException naming the line that cannot be read
   */
  static RuleFile parse(String text, String location) {
    RuleFile file = new RuleFile();
    int number = 0;
    String withoutByteOrderMark = text.startsWith("\ufeff") ? text.substring(1) : text;
    for (String each : withoutByteOrderMark.split("\n", -1)) {
      number++;
      String line = COMMENT.matcher(each).replaceAll("").strip();
      if (!line.isEmpty()) {
        file.add(line, location + ", line " + number);
      }
    }
    return file;
  }

  private void add(String line, String location) {
    Matcher group = ALTERNATIVES.matcher(line);
    if (group.find()) {
      for (String each : group.group(1).split("[|]", -1)) {
        add(line.substring(0, group.start()) + each + line.substring(group.end()), location);
      }
      return;
    }
    String[] parts = WHITESPACE.split(line, 2);
    Rule rule = Rule.find(parts[0]);
    boolean isPure = parts[0].equals("pure");
    if (parts.length < 2 || rule == null && !isPure || !TARGET.matcher(parts[1]).matches()) {
      throw new ConfigurationException(
          location
              + ": \""
              + line
              + "\" is not a valid rule; write one like \"clock com.acme.Ticks#now\", with pure or one of "
              + Rule.ids());
    }
    int hashIndex = parts[1].indexOf('#');
    String type = (hashIndex < 0 ? parts[1] : parts[1].substring(0, hashIndex)).replace('.', '/');
    String method = hashIndex < 0 ? "" : parts[1].substring(hashIndex + 1);
    int open = method.indexOf('(');
    String name = open < 0 ? method : method.substring(0, open);
    int star = type.indexOf('*');
    Line parsedLine =
        new Line(
            rule,
            type,
            star >= 0 ? Pattern.compile(Pattern.quote(type).replace("*", "\\E.*\\Q")) : null,
            star < 0 ? type : type.substring(0, star),
            name.equals("new") ? "<init>" : name,
            open < 0 ? null : method.substring(open + 1, method.length() - 1).replace(" ", ""));
    if (parsedLine.pattern == null) {
      classes.computeIfAbsent(type, key -> new ArrayList<>()).add(parsedLine);
    } else {
      patterns.add(parsedLine);
    }
  }

  /** Returns the most specific line for a call, or null. */
  @Nullable Line find(String owner, String name, String descriptor) {
    Line best = null;
    for (Line each : classes.getOrDefault(owner, List.of())) {
      best =
          each.isFor(name, descriptor) && (best == null || each.weight() > best.weight())
              ? each
              : best;
    }
    for (Line each : best == null ? patterns : List.<Line>of()) {
      Pattern pattern = each.pattern;
      boolean matches =
          pattern != null
              && owner.startsWith(each.prefix)
              && each.isFor(name, descriptor)
              && pattern.matcher(owner).matches();
      best = matches && (best == null || each.weight() > best.weight()) ? each : best;
    }
    return best;
  }

  /** The parameters of a descriptor by their simple names: {@code String,int[]}. */
  static String simple(String descriptor) {
    StringBuilder text = new StringBuilder();
    int dimensions = 0;
    for (int i = 1; descriptor.charAt(i) != ')'; i++) {
      char kind = descriptor.charAt(i);
      if (kind == '[') {
        dimensions++;
        continue;
      }
      if (kind == 'L') {
        int end = descriptor.indexOf(';', i);
        String name = descriptor.substring(i + 1, end);
        text.append(name.replaceAll(".*[/$]", ""));
        i = end;
      } else {
        text.append(
            switch (kind) {
              case 'I' -> "int";
              case 'J' -> "long";
              case 'Z' -> "boolean";
              case 'D' -> "double";
              case 'F' -> "float";
              case 'C' -> "char";
              case 'B' -> "byte";
              default -> "short";
            });
      }
      text.append("[]".repeat(dimensions)).append(',');
      dimensions = 0;
    }
    return text.isEmpty() ? "" : text.substring(0, text.length() - 1);
  }
}
