package io.raftoral.workflow.internal.payload;

import com.fasterxml.jackson.annotation.JsonKey;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonValue;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.Calendar;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.TimeZone;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.ser.PropertyWriter;
import tools.jackson.databind.ser.bean.BeanSerializerBase;

/**
 * Rejects values that a JSON round trip would silently change: JDK objects with hidden state, map
 * keys without a string form, and subclass instances that are declared as their superclass. Losing
 * a subclass's fields in that way is called <em>slicing</em>.
 */
final class RoundTripCheck {
  /** The writer attribute that holds the root value's declared type. */
  static final Object ROOT = "raftoral.root";

  private RoundTripCheck() {}

  /**
   * Returns why a class cannot be read back, or null. JDK classes often have getters without
   * matching setters.
   */
  static @Nullable String problem(Class<?> type, ValueSerializer<?> serializer) {
    if (!isPlatform(type)
        || Throwable.class.isAssignableFrom(type)
        || !(serializer instanceof BeanSerializerBase bean)) {
      return null;
    }
    for (var each = bean.properties(); each.hasNext(); ) {
      if (!isReadable(type, each.next())) {
        return type.getName()
            + " is no value that JSON keeps: it would come back without what it holds";
      }
    }
    return null;
  }

  private static boolean isReadable(Class<?> type, PropertyWriter property) {
    String name = property.getName();
    String setter = "set" + Character.toUpperCase(name.charAt(0)) + name.substring(1);
    return Arrays.stream(type.getMethods())
            .anyMatch(each -> each.getName().equals(setter) && each.getParameterCount() == 1)
        || Arrays.stream(type.getFields()).anyMatch(each -> each.getName().equals(name));
  }

  /** Whether JSON keeps only a part of some objects of this class. */
  static boolean isPartlyKept(Class<?> type) {
    return type == Pattern.class || type == Optional.class || Calendar.class.isAssignableFrom(type);
  }

  /** Returns the object if JSON represents it completely, and rejects it otherwise. */
  static Object whole(Object value, SerializationContext context) {
    String lossMessage =
        switch (value) {
          case Pattern pattern when pattern.flags() != 0 ->
              "a Pattern comes back without its flags; write them into the expression, such as (?i)";
          case Calendar calendar
              when !calendar.getTimeZone().hasSameRules(TimeZone.getTimeZone("UTC")) ->
              "a Calendar comes back without its zone; use ZonedDateTime";
          case Optional<?> outer
              when outer.orElse(null) instanceof Optional<?> inner && inner.isEmpty() ->
              "an Optional that holds an empty one comes back empty; use a record that says what is missing";
          default -> null;
        };
    if (lossMessage != null) {
      context.reportBadDefinition(value.getClass(), lossMessage);
    }
    return value;
  }

  static boolean isPlatform(Class<?> type) {
    return type.getName().startsWith("java.") || type.getName().startsWith("javax.");
  }

  private static final ClassValue<Boolean> HAS_STRING_FORM =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
          return hasStringForm(type);
        }
      };

  /** Whether keys of this type would come back as another key, or not at all. */
  static boolean isLostAsKey(Class<?> type) {
    return !HAS_STRING_FORM.get(type);
  }

  private static boolean hasStringForm(Class<?> type) {
    if (type.isEnum() || type.isPrimitive() || type == Object.class) {
      return true;
    }
    if (isPlatform(type)) {
      return !Collection.class.isAssignableFrom(type)
          && !Map.class.isAssignableFrom(type)
          && type != Optional.class;
    }
    return Stream.<AnnotatedElement>concat(
                Arrays.stream(type.getMethods()), Arrays.stream(type.getDeclaredFields()))
            .anyMatch(each ->
                each.isAnnotationPresent(JsonKey.class)
                    || each.isAnnotationPresent(JsonValue.class))
        || declaresToString(type);
  }

  /**
   * Whether the class declares {@code toString}. A record's generated one is recognized by being
   * final.
   */
  private static boolean declaresToString(Class<?> type) {
    try {
      Method text = type.getMethod("toString");
      return text.getDeclaringClass() != Object.class
          && !(text.getDeclaringClass().isRecord() && Modifier.isFinal(text.getModifiers()));
    } catch (NoSuchMethodException ofAnInterface) {
      return type.isInterface();
    }
  }

  static String lostKey(Class<?> type) {
    return "keys of maps are written as texts, and "
        + type.getName()
        + " has none of its own; annotate what names it with @JsonKey, or use a list of pairs";
  }

  /**
   * Returns what is lost if an instance of {@code type} is decoded as {@code declared}, or null.
   */
  static @Nullable String sliced(Class<?> declared, Class<?> type) {
    if (declared == type
        || isPlatform(declared)
        || declared.isEnum()
        || Modifier.isAbstract(declared.getModifiers())
        || !declared.isAssignableFrom(type)
        || declared.isSealed()
        || declared.isAnnotationPresent(JsonTypeInfo.class)) {
      return null;
    }
    for (Class<?> each = type; each != declared && each != null; each = each.getSuperclass()) {
      for (var field : each.getDeclaredFields()) {
        // Ignore the generated fields of proxies and mocks.
        boolean isData = !field.isSynthetic() && field.getName().indexOf('$') < 0;
        if (isData
            && !Modifier.isStatic(field.getModifiers())
            && !Modifier.isTransient(field.getModifiers())) {
          return type.getName()
              + " would come back as "
              + declared.getName()
              + ", without its "
              + field.getName()
              + "; make "
              + declared.getSimpleName()
              + " a sealed type, or annotate it with @JsonTypeInfo";
        }
      }
    }
    return null;
  }

  /** Checks a root value for lost subclass fields. */
  static @Nullable String sliced(Type declared, Class<?> type) {
    return switch (declared) {
      case Class<?> plain -> sliced(plain, type);
      case ParameterizedType generic -> sliced((Class<?>) generic.getRawType(), type);
      default -> null;
    };
  }

  /** Whether a class has state that is lost if it is declared as its superclass. */
  static boolean mayBeSliced(Class<?> type) {
    Class<?> superclass = type.getSuperclass();
    return superclass != null
        && superclass != Object.class
        && !isPlatform(type)
        && !superclass.isEnum()
        && !type.isRecord();
  }

  /** Checks a property value, or a collection element, for lost subclass fields. */
  private static @Nullable String sliced(@Nullable JavaType declaredType, Class<?> type) {
    if (declaredType == null || declaredType.getRawClass() == type) {
      return null;
    }
    String found = sliced(declaredType.getRawClass(), type);
    if (declaredType.isArrayType()) {
      return sliced(declaredType.getContentType(), type);
    }
    for (int i = 0; i < declaredType.containedTypeCount(); i++) {
      if (declaredType.containedType(i).getRawClass() == type) {
        return null;
      }
      found = found == null ? sliced(declaredType.containedType(i), type) : found;
    }
    return found;
  }

  /** Checks a value against its declared type before writing it. */
  static final class InPlace extends Elements.Prepared {
    private final Class<?> type;
    private final @Nullable String problem;

    InPlace(ValueSerializer<?> usual, Class<?> type, @Nullable String problem) {
      super(
          usual,
          (value, context) -> {
            if (problem != null) {
              context.reportBadDefinition(type, problem);
            }
            return value;
          });
      this.type = type;
      this.problem = problem;
    }

    @Override
    public ValueSerializer<?> createContextual(
        SerializationContext context, BeanProperty property) {
      JavaType declaredType =
          property == null ? (JavaType) context.getAttribute(ROOT) : property.getType();
      String lossMessage = problem == null ? sliced(declaredType, type) : problem;
      ValueSerializer<?> contextualSerializer = usual.createContextual(context, property);
      return lossMessage == null
          ? contextualSerializer
          : new InPlace(contextualSerializer, type, lossMessage);
    }
  }
}
