package io.raftoral.workflow.internal.payload;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.exc.InvalidDefinitionException;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.JacksonAnnotationIntrospector;
import tools.jackson.databind.introspect.VisibilityChecker;
import tools.jackson.databind.jsontype.NamedType;

/**
 * Supplies default Jackson annotations. Explicit annotations take precedence.
 *
 * <p>A value that is declared as a sealed type is written with its simple class name in the
 * property {@value #PROPERTY}, and only permitted subclasses can be read. Runs of release 0.1.0 use
 * only this rule. Newer formats name a permitted subclass wherever it is written, because the
 * reader may declare only the sealed type. They also serialize a class without visible properties
 * by its fields.
 */
final class ImpliedAnnotations extends JacksonAnnotationIntrospector {
  private static final long serialVersionUID = 1L;

  /** The type discriminator, which cannot collide with a record component. */
  static final String PROPERTY = "@type";

  /** Read from a real annotation, because the factory methods differ between Jackson versions. */
  private static final JsonTypeInfo.Value BY_NAME =
      Objects.requireNonNull(
          JsonTypeInfo.Value.from(Named.class.getAnnotation(JsonTypeInfo.class)));

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = PROPERTY)
  private interface Named {}

  /** The type name of a sealed type's subclass; empty for other classes. */
  private static final ClassValue<String> NAMES =
      new ClassValue<>() {
        @Override
        protected String computeValue(Class<?> type) {
          return name(type);
        }
      };

  /** Whether to use the encoding of release 0.1.0. */
  private final boolean legacyFormat;

  /** Whether enums are written for readers of every release; see {@link EnumTexts}. */
  private final boolean compatibleEnums;

  ImpliedAnnotations(boolean legacyFormat, boolean compatibleEnums) {
    this.legacyFormat = legacyFormat;
    this.compatibleEnums = compatibleEnums;
  }

  @Override
  public JsonTypeInfo.@Nullable Value findPolymorphicTypeInfo(
      MapperConfig<?> config, Annotated annotated) {
    JsonTypeInfo.@Nullable Value declared = super.findPolymorphicTypeInfo(config, annotated);
    if (declared != null || !(annotated instanceof AnnotatedClass type)) {
      return declared;
    }
    Class<?> raw = type.getRawType();
    if (isNamed(raw)) {
      return BY_NAME;
    }
    return legacyFormat || Enum.class.isAssignableFrom(raw) || NAMES.get(raw).isEmpty()
        ? null
        : BY_NAME.withDefaultImpl(raw);
  }

  @Override
  @SuppressWarnings("MixedMutabilityReturnType")
  public @Nullable List<NamedType> findSubtypes(MapperConfig<?> config, Annotated annotated) {
    if (!legacyFormat && Enum.class.isAssignableFrom(annotated.getRawType())) {
      // Enum constants with bodies are subclasses, but need no type name.
      return null;
    }
    if (!(annotated instanceof AnnotatedClass type) || !isNamed(type.getRawType())) {
      return super.findSubtypes(config, annotated);
    }
    if (!legacyFormat
        && !_hasAnnotation(type, JsonTypeInfo.class)
        && !_hasAnnotation(type, JsonSubTypes.class)) {
      return leaves(type.getRawType()).stream()
          .map(each -> new NamedType(each, NAMES.get(each)))
          .toList();
    }
    if (super.findPolymorphicTypeInfo(config, annotated) != null) {
      return super.findSubtypes(config, annotated);
    }
    List<NamedType> permitted = new ArrayList<>();
    collect(type.getRawType(), permitted);
    return permitted;
  }

  @Override
  public @Nullable String findTypeName(MapperConfig<?> config, AnnotatedClass type) {
    String declared = super.findTypeName(config, type);
    Class<?> raw = type.getRawType();
    if (legacyFormat
        || declared != null
        || _hasAnnotation(type, JsonTypeInfo.class)
        || _hasAnnotation(type, JsonSubTypes.class)
        || Modifier.isAbstract(raw.getModifiers())
        || siblings(raw).isEmpty()) {
      return declared;
    }
    String name = NAMES.get(raw);
    if (name.isEmpty()) {
      throw InvalidDefinitionException.from(
          (JsonGenerator) null,
          raw.getName()
              + " would not be found again: it extends a non-sealed class of a sealed type, which does not name it;"
              + " declare it in the permits clause, or annotate the sealed type with @JsonTypeInfo",
          config.constructType(raw));
    }
    return name;
  }

  /**
   * Whether a sealed type needs a discriminator. Enums and network addresses do not: they are
   * written as strings.
   */
  static boolean isNamed(Class<?> type) {
    return type.isSealed() && !type.isEnum() && type != InetAddress.class;
  }

  private static void collect(Class<?> type, List<NamedType> into) {
    for (Class<?> permitted : type.getPermittedSubclasses()) {
      if (isNamed(permitted)) {
        collect(permitted, into);
      } else {
        into.add(new NamedType(permitted, permitted.getSimpleName()));
      }
    }
  }

  /** Whether a class needs a discriminator because it has a sealed supertype. */
  static boolean isNamedLeaf(Class<?> type) {
    return !Enum.class.isAssignableFrom(type)
        && !Modifier.isAbstract(type.getModifiers())
        && !NAMES.get(type).isEmpty();
  }

  /** Returns the simple name, qualified with the enclosing classes if it would be ambiguous. */
  private static String name(Class<?> type) {
    if (type.isAnonymousClass() && type.getSuperclass().isEnum()) {
      return name(type.getSuperclass());
    }
    Set<Class<?>> siblings = siblings(type);
    if (!siblings.contains(type)) {
      return "";
    }
    siblings.remove(type);
    String nested = nested(type);
    return siblings.stream().noneMatch(each -> each.getSimpleName().equals(type.getSimpleName()))
        ? type.getSimpleName()
        : siblings.stream().noneMatch(each -> nested(each).equals(nested))
            ? nested
            : type.getName();
  }

  private static String nested(Class<?> type) {
    return type.getName()
        .substring(type.getPackageName().length() + (type.getPackageName().isEmpty() ? 0 : 1))
        .replace('$', '.');
  }

  /** All classes that the sealed types above a class permit, the class itself among them. */
  private static Set<Class<?>> siblings(Class<?> type) {
    Set<Class<?>> siblings = new LinkedHashSet<>();
    collectSiblings(type, siblings);
    return siblings;
  }

  private static void collectSiblings(Class<?> type, Set<Class<?>> into) {
    // Skip the JDK's sealed interfaces, which strings and numbers implement.
    for (Class<?> each = type;
        each != null && !each.getName().startsWith("java.");
        each = each.getSuperclass()) {
      if (isNamed(each)) {
        into.addAll(leaves(each));
      }
      for (Class<?> implemented : each.getInterfaces()) {
        collectSiblings(implemented, into);
      }
    }
  }

  private static Set<Class<?>> leaves(Class<?> sealed) {
    Set<Class<?>> leaves = new LinkedHashSet<>();
    if (!Modifier.isAbstract(sealed.getModifiers())) {
      leaves.add(sealed);
    }
    for (Class<?> permitted : sealed.getPermittedSubclasses()) {
      if (isNamed(permitted)) {
        leaves.addAll(leaves(permitted));
      } else {
        leaves.add(permitted);
      }
    }
    return leaves;
  }

  @Override
  public VisibilityChecker findAutoDetectVisibility(
      MapperConfig<?> config, AnnotatedClass type, VisibilityChecker checker) {
    VisibilityChecker visibility = super.findAutoDetectVisibility(config, type, checker);
    return !legacyFormat && hasOnlyHiddenFields(type.getRawType())
        ? visibility.withFieldVisibility(JsonAutoDetect.Visibility.ANY)
        : visibility;
  }

  /** Whether Jackson would find nothing to write, although there are fields. */
  private static boolean hasOnlyHiddenFields(Class<?> type) {
    if (type.isRecord()
        || type.isInterface()
        || type.isEnum()
        || type.getName().startsWith("java")) {
      return false;
    }
    boolean hasFields = false;
    for (Class<?> each = type; each != null && each != Object.class; each = each.getSuperclass()) {
      hasFields |=
          Arrays.stream(each.getDeclaredFields())
              .anyMatch(field ->
                  !Modifier.isStatic(field.getModifiers())
                      && !Modifier.isTransient(field.getModifiers()));
    }
    return hasFields
        && Arrays.stream(type.getFields())
            .allMatch(field -> Modifier.isStatic(field.getModifiers()))
        && Arrays.stream(type.getMethods()).noneMatch(ImpliedAnnotations::isGetter);
  }

  private static boolean isGetter(Method method) {
    String name = method.getName();
    return !Modifier.isStatic(method.getModifiers())
        && method.getParameterCount() == 0
        && method.getReturnType() != void.class
        && method.getDeclaringClass() != Object.class
        && (name.length() > 3 && name.startsWith("get")
            || name.length() > 2 && name.startsWith("is"));
  }

  @Override
  @SuppressWarnings("NullAway") // Jackson uses null for constants without an explicit name
  public String[] findEnumValues(
      MapperConfig<?> config, AnnotatedClass type, Enum<?>[] constants, String[] names) {
    String[] declared = super.findEnumValues(config, type, constants, names);
    if (compatibleEnums && EnumTexts.areClear(constants)) {
      for (int i = 0; i < constants.length; i++) {
        if (declared[i] == null) {
          declared[i] = constants[i].toString();
        }
      }
    }
    return declared;
  }
}
