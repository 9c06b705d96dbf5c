package io.raftoral.workflow.internal.payload;

import java.util.Set;

/** Lists the JDK classes that JSON can represent: strings, numbers, times and collections. */
public final class PlatformValues {
  private static final Set<String> LANG =
      Set.of(
          "String",
          "Boolean",
          "Byte",
          "Short",
          "Character",
          "Integer",
          "Long",
          "Float",
          "Double",
          "Number");

  private static final Set<String> UTIL =
      Set.of(
          "Optional",
          "OptionalInt",
          "OptionalLong",
          "OptionalDouble",
          "UUID",
          "Locale",
          "Currency",
          "Date");

  private PlatformValues() {}

  /** Whether the class with this internal name is one of them. */
  public static boolean contains(String name) {
    String simple = name.substring(name.lastIndexOf('/') + 1);
    return switch (name.substring(0, Math.max(0, name.lastIndexOf('/')))) {
      case "java/lang" -> LANG.contains(simple);
      case "java/math", "java/time" -> true;
      case "java/util" ->
          UTIL.contains(simple) || simple.matches(".*(List|Map|Set|Collection|Deque|Queue)");
      case "java/net" -> simple.equals("URI") || simple.equals("URL");
      default -> false;
    };
  }
}
