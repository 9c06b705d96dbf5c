package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.PayloadException;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;

/**
 * The properties of a JSON value that this build's classes do not declare, and would drop by
 * decoding and encoding it. A build is one version of the application's code, and another build may
 * need these properties. Properties whose value is null hold no data and are not included.
 */
public final class UnknownProperties {
  private static final UnknownProperties NONE = new UnknownProperties(Map.of());

  /** Bounds the quadratic search for the elements of a set that encoding has sorted. */
  private static final int MAX_SEARCHED_ELEMENTS = 1_000;

  /** The values by their paths, which consist of property names and list indexes. */
  private final Map<List<Object>, Object> values;

  private UnknownProperties(Map<List<Object>, Object> values) {
    this.values = values;
  }

  /**
   * Finds the properties that were dropped.
   *
   * @param reencoded the result of decoding {@code original} and encoding it again
   */
  public static UnknownProperties of(byte[] original, byte[] reencoded) {
    if (Arrays.equals(original, reencoded)) {
      return NONE;
    }
    Map<List<Object>, Object> found = new LinkedHashMap<>();
    try {
      collect(List.of(), JsonTrees.parse(original), JsonTrees.parse(reencoded), found);
    } catch (JacksonException notJson) {
      // The input of a type that takes none is never parsed, so it may be anything.
      return NONE;
    }
    return new UnknownProperties(found);
  }

  private static void collect(
      List<Object> path, Object original, @Nullable Object known, Map<List<Object>, Object> found) {
    Map<String, Object> properties = JsonTrees.properties(original);
    Map<String, Object> knownProperties = JsonTrees.properties(known);
    if (known == null) {
      if (!original.equals(JsonTrees.NULL)) {
        found.put(path, original);
      }
    } else if (properties != null && knownProperties != null) {
      properties.forEach(
          (name, value) -> collect(append(path, name), value, knownProperties.get(name), found));
    } else if (properties != null && known.equals(JsonTrees.NULL)) {
      // The type takes no input in this build.
      properties.forEach((name, value) -> collect(append(path, name), value, null, found));
    } else if (original instanceof List<?> elements && known instanceof List<?> knownElements) {
      for (int i = 0; i < Math.min(elements.size(), knownElements.size()); i++) {
        collect(append(path, i), elements.get(i), knownElements.get(i), found);
      }
    }
  }

  private static List<Object> append(List<Object> path, Object step) {
    List<Object> longer = new ArrayList<>(path);
    longer.add(step);
    return longer;
  }

  /** Returns whether nothing was dropped. */
  public boolean isEmpty() {
    return values.isEmpty();
  }

  /**
   * Returns the paths, such as {@code items.0.price}, of the properties that one value has and
   * another lacks. Unlike elsewhere in this class, those whose value is null count.
   */
  public static List<String> pathsOnlyIn(byte[] json, byte[] other) {
    List<String> found = new ArrayList<>();
    collectPaths("", JsonTrees.parse(json), JsonTrees.parse(other), found);
    return found;
  }

  private static void collectPaths(String prefix, Object value, Object other, List<String> found) {
    Map<String, Object> properties = JsonTrees.properties(value);
    Map<String, Object> others = JsonTrees.properties(other);
    if (properties != null && others != null) {
      properties.forEach((name, each) -> {
        Object counterpart = others.get(name);
        if (counterpart == null) {
          found.add(prefix + name);
        } else {
          collectPaths(prefix + name + ".", each, counterpart, found);
        }
      });
    } else if (value instanceof List<?> elements && other instanceof List<?> otherElements) {
      for (int i = 0; i < Math.min(elements.size(), otherElements.size()); i++) {
        collectPaths(prefix + i + ".", elements.get(i), otherElements.get(i), found);
      }
    }
  }

  /** Returns whether every one of the other properties is also here, with the same value. */
  public boolean containsAll(UnknownProperties other) {
    return values.entrySet().containsAll(other.values.entrySet());
  }

  /**
   * Returns the input for the next run after a continue-as-new, with the unknown properties of the
   * previous input at the same paths. A list element keeps its unknown properties only if the list
   * has the same elements, because elements have no other identity.
   *
   * @param previous the input of the run that ends, which this build can decode as {@code type}
   * @param next the encoding of the input that the code has passed, as {@code type}
   */
  public static byte[] carryOver(Payloads payloads, Type type, byte[] previous, byte[] next) {
    try {
      byte[] known = payloads.reencode(type, previous);
      UnknownProperties unknown = of(previous, known);
      if (unknown.isEmpty()) {
        return next;
      }
      boolean keepsOrder = payloads.has(Codec.Capability.INSERTION_ORDER);
      Object merged = JsonTrees.parse(next, keepsOrder);
      merge(
          JsonTrees.parse(previous, keepsOrder),
          JsonTrees.parse(known),
          merged,
          type instanceof Payloads.Parts,
          keepsOrder);
      byte[] json = JsonTrees.write(merged);
      // An alias looks like an unknown property, but would overwrite the new value.
      return Arrays.equals(payloads.reencode(type, json), payloads.reencode(type, next))
          ? json
          : next;
    } catch (PayloadException | JacksonException notMergeable) {
      return next;
    }
  }

  private static void merge(
      Object original, Object known, Object target, boolean isParameterList, boolean keepsOrder) {
    Map<String, Object> properties = JsonTrees.properties(original);
    Map<String, Object> knownProperties = JsonTrees.properties(known);
    Map<String, Object> targets = JsonTrees.properties(target);
    if (properties != null && knownProperties != null && targets != null) {
      properties.forEach((name, value) -> {
        Object knownValue = knownProperties.get(name);
        Object targetValue = targets.get(name);
        if (knownValue == null && !value.equals(JsonTrees.NULL)) {
          targets.putIfAbsent(name, value);
        } else if (knownValue != null && targetValue != null) {
          merge(value, knownValue, targetValue, false, keepsOrder);
        }
      });
    } else if (original instanceof List<?> elements
        && known instanceof List<?> knownElements
        && target instanceof List<?> targetElements
        && elements.size() == knownElements.size()
        && elements.size() == targetElements.size()) {
      List<?> aligned =
          isParameterList || known.equals(target)
              ? targetElements
              : keepsOrder ? inOrderOf(knownElements, targetElements) : List.of();
      for (int i = 0; i < aligned.size(); i++) {
        int at = isParameterList ? i : indexAfterEncoding(elements.get(i), i, knownElements);
        if (at >= 0) {
          merge(elements.get(i), knownElements.get(at), aligned.get(at), false, keepsOrder);
        }
      }
    }
  }

  /** Reorders the elements of a copied set. The result is empty if they are other elements. */
  private static List<?> inOrderOf(List<?> known, List<?> target) {
    Map<Object, Object> copies = new HashMap<>();
    target.forEach(each -> copies.put(each, each));
    List<Object> aligned = new ArrayList<>();
    for (Object each : known) {
      Object copy = copies.remove(each);
      if (copy == null) {
        return List.of();
      }
      aligned.add(copy);
    }
    return List.copyOf(aligned);
  }

  /**
   * Returns where an element is after decoding and encoding, which sorts sets. An element that is
   * not found was only normalized, and keeps its index. Returns -1 if the list is too long to
   * search.
   */
  private static int indexAfterEncoding(Object element, int index, List<?> known) {
    if (hasSameSharedProperties(element, known.get(index))) {
      return index;
    }
    return known.size() > MAX_SEARCHED_ELEMENTS
        ? -1
        : IntStream.range(0, known.size())
            .filter(other -> hasSameSharedProperties(element, known.get(other)))
            .findFirst()
            .orElse(index);
  }

  private static boolean hasSameSharedProperties(Object original, Object known) {
    Map<String, Object> properties = JsonTrees.properties(original);
    Map<String, Object> knownProperties = JsonTrees.properties(known);
    if (properties != null && knownProperties != null) {
      return knownProperties.entrySet().stream()
          .allMatch(each ->
              hasSameSharedProperties(
                  properties.getOrDefault(each.getKey(), each.getValue()), each.getValue()));
    }
    if (original instanceof List<?> elements && known instanceof List<?> knownElements) {
      return elements.size() == knownElements.size()
          && IntStream.range(0, elements.size())
              .allMatch(i -> hasSameSharedProperties(elements.get(i), knownElements.get(i)));
    }
    return original.equals(known);
  }

  /**
   * Returns a description of an object that has both lost and gained properties, or null if there
   * is none.
   */
  static @Nullable String findRename(byte[] original, byte[] reencoded) {
    return Arrays.equals(original, reencoded)
        ? null
        : findRename(JsonTrees.parse(original), JsonTrees.parse(reencoded));
  }

  private static @Nullable String findRename(Object original, @Nullable Object known) {
    Map<String, Object> properties = JsonTrees.properties(original);
    Map<String, Object> knownProperties = JsonTrees.properties(known);
    String found = null;
    if (properties != null && knownProperties != null) {
      List<String> lost =
          properties.keySet().stream().filter(name -> !knownProperties.containsKey(name)).toList();
      List<String> gained =
          knownProperties.keySet().stream().filter(name -> !properties.containsKey(name)).toList();
      if (!lost.isEmpty() && !gained.isEmpty()) {
        return "it has " + lost + " instead of " + gained;
      }
      for (Map.Entry<String, Object> property : properties.entrySet()) {
        found =
            found != null
                ? found
                : findRename(property.getValue(), knownProperties.get(property.getKey()));
      }
    } else if (original instanceof List<?> elements && known instanceof List<?> knownElements) {
      for (int i = 0; found == null && i < Math.min(elements.size(), knownElements.size()); i++) {
        found = findRename(elements.get(i), knownElements.get(i));
      }
    }
    return found;
  }
}
