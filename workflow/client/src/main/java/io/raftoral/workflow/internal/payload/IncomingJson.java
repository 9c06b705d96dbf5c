package io.raftoral.workflow.internal.payload;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.internal.base.Texts;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.databind.JavaType;

/**
 * Refuses JSON from another program that would be decoded without an error, but not as its sender
 * meant it. A node checks a value once, when it arrives. Replay never does.
 */
public final class IncomingJson {
  /** What the values of a type may contain. Bounded by the number of declared types. */
  private static final Map<Type, Contents> CONTENTS = new ConcurrentHashMap<>();

  private record Contents(boolean hasBeansOrTimes, boolean hasSetterlessProperties) {}

  private IncomingJson() {}

  /**
   * Checks an input, a message or an argument. JSON that cannot be decoded is left to the decoder.
   *
   * @throws PayloadException if a property is misspelled, contradicts a computed field, would be
   *     truncated, is a time in another unit, or is an empty string that would become null
   */
  public static void check(String what, Type type, byte[] json) {
    try {
      Contents contents = CONTENTS.computeIfAbsent(type, IncomingJson::contentsOf);
      if (!contents.hasBeansOrTimes && (type == String.class || !hasBlankString(json))) {
        return;
      }
      Object tree = JsonTrees.parse(json);
      if (!(type instanceof Payloads.Parts parts)) {
        checkIntegers(what, type, json, tree);
        PropertyNames.checkSpelling(what, type, tree);
        if (contents.hasSetterlessProperties) {
          ComputedFields.check(what, type, json);
        }
      } else if (tree instanceof List<?> values) {
        for (int i = 0; i < Math.min(values.size(), parts.types().size()); i++) {
          check(what, parts.types().get(i), JsonTrees.write(values.get(i)));
        }
      }
    } catch (JacksonException | IllegalArgumentException reportedByDecoding) {
      // The decoder's message names the field.
    }
  }

  /**
   * Jackson buffers the properties before a type name, and then lets an application's deserializer
   * truncate their fractions. A sorted tree has the type name first.
   */
  private static void checkIntegers(String what, Type type, byte[] json, Object tree) {
    if (ExactNumbers.mayMatter(json) && Payloads.text(json).contains(ImpliedAnnotations.PROPERTY)) {
      try {
        var _ = Payloads.ofRequests().decode(what, type, JsonTrees.write(tree));
      } catch (PayloadException failed) {
        if (failed.getCause() instanceof StreamReadException) {
          throw new PayloadException(what + " has a number that does not fit its type");
        }
      }
    }
  }

  /** May also be true for other JSON. */
  private static boolean hasBlankString(byte[] json) {
    byte last = 0;
    for (byte each : json) {
      if (each == '"' && last == '"') {
        return true;
      }
      last = each == ' ' ? last : each;
    }
    return false;
  }

  private static Contents contentsOf(Type type) {
    Set<JavaType> types = BeanProperties.typesIn(List.of(type));
    List<BeanProperties> beans =
        types.stream().map(each -> BeanProperties.of(each.getRawClass())).toList();
    return new Contents(
        beans.stream().anyMatch(each -> !each.types().isEmpty())
            || types.stream().anyMatch(NumericTimes::appliesTo),
        beans.stream().anyMatch(each -> !each.setterless().isEmpty()));
  }

  /**
   * Like {@link #check}, for the decodable result of another program's work.
   *
   * @throws PayloadException also if it sets none of the type's properties
   */
  public static void checkResult(String what, Type type, byte[] json) {
    check(what, type, json);
    // A class that omits its zeros and nulls would write no property either.
    if (PropertyNames.check(what, type, json)
        && !PropertyNames.check(what, type, Payloads.ofRequests().reencode(type, json))) {
      throw new PayloadException(
          what
              + " has none of the properties of "
              + type.getTypeName()
              + ", so it would be read as zeros and nulls. If the sender omits those, annotate the class with @JsonInclude(NON_DEFAULT)");
    }
  }

  /**
   * Returns the first part of some JSON that decoding has converted, or null. Numbers may have any
   * spelling, and the elements of a set any order.
   *
   * @param reencoded the result of decoding {@code json} and encoding it again
   * @param showsValues whether the description may contain what was read
   */
  public static @Nullable String findConversion(
      byte[] json, byte[] reencoded, boolean showsValues) {
    return findConversion("", JsonTrees.parse(json), JsonTrees.parse(reencoded), showsValues);
  }

  private static @Nullable String findConversion(
      String path, Object sent, Object read, boolean showsValues) {
    String prefix = path.isEmpty() ? "" : path + ".";
    String found = null;
    if (sent instanceof Map<?, ?> properties
        && read instanceof Map<?, ?> others
        && properties.keySet().equals(others.keySet())) {
      for (Map.Entry<?, ?> each : properties.entrySet()) {
        found =
            found != null
                ? found
                : findConversion(
                    prefix + each.getKey(),
                    each.getValue(),
                    Objects.requireNonNull(others.get(each.getKey())),
                    showsValues);
      }
    } else if (sent instanceof List<?> elements
        && read instanceof List<?> others
        && elements.size() == others.size()) {
      for (int i = 0; found == null && i < elements.size(); i++) {
        found = findConversion(prefix + i, elements.get(i), others.get(i), showsValues);
      }
      return found == null || new HashSet<Object>(elements).equals(new HashSet<Object>(others))
          ? null
          : found;
    } else if (JsonTrees.isNumber(sent) && JsonTrees.isNumber(read)
        ? number(sent).compareTo(number(read)) != 0
        : !sent.equals(read)) {
      found =
          (path.isEmpty() ? "the value" : path)
              + " would be read as "
              + (showsValues
                  ? Texts.cut(Payloads.text(JsonTrees.write(read)), 100)
                  : "another value");
    }
    return found;
  }

  private static BigDecimal number(Object node) {
    return new BigDecimal(Payloads.text(JsonTrees.write(node)));
  }
}
