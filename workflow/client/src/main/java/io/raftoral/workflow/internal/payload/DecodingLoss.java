package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.PayloadException;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonPointer;

/**
 * Finds data that was silently lost when stored JSON was decoded into classes that have changed
 * since. It encodes the decoded value again, and compares the result with the stored JSON.
 */
public final class DecodingLoss {
  /**
   * Confirms every suspected change. Use it for JSON that was encoded from a class, which therefore
   * declared every name in it.
   */
  public static final Predicate<Change> ALL_DECLARED = change -> true;

  /** A change of a class that would explain a difference between stored and decoded JSON. */
  public sealed interface Change {}

  /** A time or boolean that is stored as a number. Both names are empty for a top-level value. */
  public record Conversion(String className, String property) implements Change {}

  /**
   * An object that may have been written from another class than the one that reads it.
   *
   * @param stored the property names in the JSON
   */
  public record Replacement(String className, Set<String> stored) implements Change {}

  /**
   * A class that has no property {@code lost}, although the JSON has it, and that reads {@code
   * missing} as absent. The names are equal if the property has moved to another class.
   */
  public record Rename(String className, String lost, String missing) implements Change {}

  /** A property of the object at a JSON pointer. */
  private record Property(String object, Class<?> bean, String name) {}

  /** Bounds the quadratic search for moved properties. */
  private static final int MAX_PROPERTIES = 100;

  private final Map<JsonPointer, Class<?>> beans;
  private final Predicate<Change> wasDeclared;
  private final boolean readsSetterless;

  private final List<Property> lost = new ArrayList<>();
  private final List<Property> missing = new ArrayList<>();
  private @Nullable String problem;

  private DecodingLoss(TypedValue decoded, Predicate<Change> wasDeclared) {
    beans = decoded.beans();
    readsSetterless = decoded.payloads().has(Codec.Capability.LOSSLESS);
    this.wasDeclared = wasDeclared;
  }

  /**
   * Returns a description of the loss and its remedy, or null. It contains no values.
   *
   * @param wasDeclared whether the writer's class confirms a suspected change. A client or worker
   *     may also just send a property that no build knows
   */
  public static @Nullable String find(
      TypedValue decoded, byte[] stored, Predicate<Change> wasDeclared) {
    Object value = decoded.value();
    if (value == null
        || value instanceof String
        || value instanceof Boolean && (stored[0] == 't' || stored[0] == 'f')
        || value instanceof Number) {
      return null;
    }
    try {
      byte[] reencoded = decoded.payloads().encodeDecoded(decoded.type(), value);
      if (Arrays.equals(reencoded, stored)) {
        return null;
      }
      DecodingLoss search = new DecodingLoss(decoded, wasDeclared);
      Object storedTree = JsonTrees.parse(stored);
      Object reencodedTree = JsonTrees.parse(reencoded);
      if (!(decoded.type() instanceof Payloads.Parts)) {
        search.checkConversion(new Conversion("", ""), decoded.type(), storedTree, reencodedTree);
      }
      search.compare(JsonPointer.empty(), storedTree, reencodedTree);
      return search.problem != null ? search.problem : search.findMove();
    } catch (PayloadException | JacksonException readOnly) {
      // A class that can only be decoded does not reveal what it has kept.
      return null;
    }
  }

  /** Whether a stored boolean, at any depth, was decoded as the string "true" or "false". */
  public static boolean readsBooleanAsString(TypedValue decoded, byte[] stored) {
    try {
      byte[] reencoded = decoded.payloads().encodeDecoded(decoded.type(), decoded.value());
      return !Arrays.equals(reencoded, stored)
          && isQuotedBoolean(JsonTrees.parse(stored), JsonTrees.parse(reencoded));
    } catch (PayloadException | JacksonException readOnly) {
      return false;
    }
  }

  private static boolean isQuotedBoolean(Object stored, @Nullable Object reencoded) {
    if (stored instanceof Map<?, ?> before && reencoded instanceof Map<?, ?> after) {
      return before.entrySet().stream()
          .anyMatch(each -> isQuotedBoolean(each.getValue(), after.get(each.getKey())));
    }
    if (stored instanceof List<?> before && reencoded instanceof List<?> after) {
      return IntStream.range(0, Math.min(before.size(), after.size()))
          .anyMatch(i -> isQuotedBoolean(before.get(i), after.get(i)));
    }
    return reencoded instanceof String text
        && (text.equals("true") || text.equals("false"))
        && stored.equals(JsonTrees.parse(Payloads.bytes(text)));
  }

  private void compare(JsonPointer pointer, Object stored, @Nullable Object reencoded) {
    if (problem != null) {
      return;
    }
    Map<String, Object> properties = JsonTrees.properties(stored);
    Map<String, Object> reencodedProperties = JsonTrees.properties(reencoded);
    if (properties != null && reencodedProperties != null) {
      compareObjects(pointer, properties, reencodedProperties);
    } else if (stored instanceof List<?> elements
        && reencoded instanceof List<?> reencodedElements) {
      for (int i = 0; i < Math.min(elements.size(), reencodedElements.size()); i++) {
        compare(pointer.appendIndex(i), elements.get(i), reencodedElements.get(i));
      }
    }
  }

  private void compareObjects(
      JsonPointer pointer, Map<String, Object> stored, Map<String, Object> reencoded) {
    Object subtype = stored.get(ImpliedAnnotations.PROPERTY);
    if (subtype != null
        && !subtype.equals(reencoded.getOrDefault(ImpliedAnnotations.PROPERTY, subtype))) {
      // These are different elements of a set that encoding has sorted.
      return;
    }
    Class<?> bean = beans.get(pointer);
    Map<String, Object> resolved = bean == null ? stored : BeanProperties.of(bean).resolve(stored);
    if (bean != null) {
      compareNames(pointer, bean, resolved, reencoded);
      BeanProperties.of(bean)
          .types()
          .forEach((name, type) ->
              checkConversion(
                  new Conversion(BeanProperties.nameOf(bean), name),
                  type,
                  resolved.get(name),
                  reencoded.get(name)));
    }
    resolved.forEach(
        (name, value) -> compare(pointer.appendProperty(name), value, reencoded.get(name)));
  }

  private void checkConversion(
      Conversion change, Type type, @Nullable Object stored, @Nullable Object reencoded) {
    if (NumberMeaning.of(type) == NumberMeaning.TIME_OR_BOOLEAN
        && hasNumber(stored)
        && reencoded != null
        && !hasNumber(reencoded)
        && wasDeclared.test(change)) {
      problem =
          (change.property.isEmpty()
                  ? "the value"
                  : "property \"" + change.property + "\" of " + change.className)
              + " was a number, but is now a time or boolean. Restore its type, or register a new version";
    }
  }

  private static boolean hasNumber(@Nullable Object json) {
    return switch (json) {
      case List<?> elements -> elements.stream().anyMatch(DecodingLoss::hasNumber);
      case Map<?, ?> entries -> entries.values().stream().anyMatch(DecodingLoss::hasNumber);
      case null, default -> JsonTrees.isNumber(json);
    };
  }

  private void compareNames(
      JsonPointer pointer,
      Class<?> bean,
      Map<String, Object> stored,
      Map<String, Object> reencoded) {
    Set<String> declared = new TreeSet<>(BeanProperties.of(bean).types().keySet());
    if (!readsSetterless) {
      declared.removeAll(BeanProperties.of(bean).setterless());
    }
    List<String> absent = declared.stream().filter(name -> !stored.containsKey(name)).toList();
    absent.forEach(name -> remember(missing, new Property(pointer + "/", bean, name)));
    stored.forEach((name, value) -> {
      boolean survives =
          declared.contains(name)
              || reencoded.containsKey(name)
              || name.equals(ImpliedAnnotations.PROPERTY)
              || value.equals(JsonTrees.NULL)
              || absent.stream().anyMatch(other -> value.equals(reencoded.get(other)));
      if (survives) {
        return;
      }
      remember(lost, new Property(pointer + "/", bean, name));
      List<String> candidates =
          absent.stream()
              .filter(
                  other -> wasDeclared.test(new Rename(BeanProperties.nameOf(bean), name, other)))
              .toList();
      if (!candidates.isEmpty()) {
        problem =
            String.format(
                Locale.ROOT,
                "the JSON has \"%1$s\", but %2$s has %3$s instead. If it was renamed, annotate it with @JsonProperty(\"%1$s\") or @JsonAlias(\"%1$s\"); if it was removed, annotate the class with @JsonIgnoreProperties(\"%1$s\")",
                name,
                bean.getSimpleName(),
                candidates);
      } else if (problem == null
          && !absent.isEmpty()
          && wasDeclared.test(new Replacement(BeanProperties.nameOf(bean), stored.keySet()))) {
        problem =
            String.format(
                Locale.ROOT,
                "the JSON was written from another class: it has \"%s\", but %s has %s instead. Restore the type, or register a new version",
                name,
                bean.getSimpleName(),
                absent);
      }
    });
  }

  private static void remember(List<Property> properties, Property property) {
    if (properties.size() < MAX_PROPERTIES) {
      properties.add(property);
    }
  }

  /** Finds a property that has moved into a nested object, or out of one. */
  private @Nullable String findMove() {
    for (Property from : lost) {
      for (Property to : missing) {
        if (from.name.equals(to.name)
            && (from.object.startsWith(to.object) || to.object.startsWith(from.object))
            && wasDeclared.test(new Rename(BeanProperties.nameOf(from.bean), from.name, to.name))) {
          return "property \""
              + from.name
              + "\" has moved from "
              + from.bean.getSimpleName()
              + " to "
              + to.bean.getSimpleName()
              + "; keep it in both, or register a new version";
        }
      }
    }
    return null;
  }
}
