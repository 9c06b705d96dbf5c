package io.raftoral.compatibility;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A parsed usage line, such as {@code raftoral cluster remove [-hV] [--json] NAME}.
 *
 * @param command the full command name
 * @param options for each option, whether it takes a value
 * @param required the required options, except those in groups of alternatives
 * @param parameters the positional parameters, in order
 */
record Synopsis(
    String command,
    SortedMap<String, Boolean> options,
    List<String> required,
    List<String> parameters) {

  static Synopsis parse(String line) {
    List<String> command = new ArrayList<>();
    SortedMap<String, Boolean> options = new TreeMap<>();
    List<String> required = new ArrayList<>();
    List<String> parameters = new ArrayList<>();
    for (String token : line.split(" ", -1)) {
      String unbracketedToken = token.replaceAll("^[\\[(]+", "");
      if (unbracketedToken.startsWith("--")) {
        String name = unbracketedToken.split("[=\\])]", 2)[0];
        options.put(name, unbracketedToken.contains("="));
        if (token.equals(unbracketedToken) && !token.endsWith(")")) {
          required.add(name);
        }
      } else if (unbracketedToken.startsWith("-")) {
        unbracketedToken
            .chars()
            .filter(Character::isLetter)
            .forEach(letter -> options.put("-" + (char) letter, false));
      } else if (token.matches("[a-z-]+")) {
        command.add(token);
      } else if (!token.equals("|")) {
        parameters.add(token);
      }
    }
    return new Synopsis(String.join(" ", command), options, required, parameters);
  }

  /** Returns the changes that would break a script written for {@code before}. */
  List<String> breakingChanges(Synopsis before) {
    List<String> problems = new ArrayList<>();
    before.options.forEach(
        (option, takesValue) -> {
          if (!takesValue.equals(options.get(option))) {
            problems.add(command + " no longer takes " + option + (takesValue ? "=…" : ""));
          }
        });
    required.stream()
        .filter(option -> !before.required.contains(option))
        .forEach(option -> problems.add(command + " now needs " + option));
    boolean keepsOldParameters =
        parameters.size() >= before.parameters.size()
            && parameters.subList(0, before.parameters.size()).equals(before.parameters);
    if (!keepsOldParameters
        || parameters.stream()
            .skip(before.parameters.size())
            .anyMatch(each -> !each.startsWith("["))) {
      problems.add(command + " took " + before.parameters + " and now takes " + parameters);
    }
    return problems;
  }
}
