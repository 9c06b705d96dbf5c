package io.raftoral.workflow.internal.bytecode;

import java.lang.classfile.Annotation;
import java.lang.classfile.AnnotationElement;
import java.lang.classfile.AnnotationValue;
import java.lang.classfile.AttributedElement;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassModel;
import java.lang.classfile.MethodModel;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads annotations from class files. */
public final class Annotated {
  private static final String PACKAGE = "Lio/raftoral/workflow/annotation/";

  private Annotated() {}

  /** The annotation of this simple name from Raftoral's own package, or null. */
  public static @Nullable Annotation find(AttributedElement element, String simpleName) {
    String descriptor = PACKAGE + simpleName + ";";
    return element
        .findAttribute(Attributes.runtimeVisibleAnnotations())
        .flatMap(all ->
            all.annotations().stream()
                .filter(each -> each.className().equalsString(descriptor))
                .findFirst())
        .orElse(null);
  }

  /** Returns the {@code SideEffectDefaults} of a class, given with its superclasses, or null. */
  public static @Nullable Annotation effectDefaults(List<ClassModel> lineage) {
    return lineage.stream()
        .flatMap(each -> Stream.ofNullable(find(each, "SideEffectDefaults")))
        .findFirst()
        .orElse(null);
  }

  /**
   * Returns a method's {@code SideEffect}, completed with the defaults of its class, or null.
   *
   * @param lineage the declaring class and its superclasses
   */
  public static @Nullable Annotation sideEffect(List<ClassModel> lineage, MethodModel method) {
    Annotation own = find(method, "SideEffect");
    Annotation defaults = effectDefaults(lineage);
    if (own == null || defaults == null) {
      return own;
    }
    // The first element of a name counts.
    return Annotation.of(
        own.className(),
        Stream.concat(own.elements().stream(), defaults.elements().stream()).toList());
  }

  /** Whether the element has the annotation. */
  public static boolean has(AttributedElement element, String simpleName) {
    return find(element, simpleName) != null;
  }

  /** Whether a method has the tool annotation of an LLM library. */
  public static boolean isTool(AttributedElement element) {
    return element
        .findAttribute(Attributes.runtimeVisibleAnnotations())
        .filter(all ->
            all.annotations().stream()
                .anyMatch(each -> each.className().stringValue().matches(".*[/$]Tool;")))
        .isPresent();
  }

  /** Whether a class was written in Kotlin. */
  public static boolean isKotlin(ClassModel model) {
    return model
        .findAttribute(Attributes.runtimeVisibleAnnotations())
        .filter(all ->
            all.annotations().stream()
                .anyMatch(each -> each.className().equalsString("Lkotlin/Metadata;")))
        .isPresent();
  }

  /** A string element, or {@code otherwise} if it is not given. */
  public static String string(Annotation annotation, String element, String otherwise) {
    return value(annotation, element) instanceof AnnotationValue.OfString text
        ? text.stringValue()
        : otherwise;
  }

  /** An int element, or {@code otherwise} if it is not given. */
  public static int number(Annotation annotation, String element, int otherwise) {
    return value(annotation, element) instanceof AnnotationValue.OfInt number
        ? number.intValue()
        : otherwise;
  }

  /** The name of an enum's constant, or {@code otherwise} if it is not given. */
  public static String constant(Annotation annotation, String element, String otherwise) {
    return value(annotation, element) instanceof AnnotationValue.OfEnum one
        ? one.constantName().stringValue()
        : otherwise;
  }

  /** The elements of an array of strings. */
  public static List<String> strings(Annotation annotation, String element) {
    List<String> strings = new ArrayList<>();
    if (value(annotation, element) instanceof AnnotationValue.OfArray array) {
      for (AnnotationValue each : array.values()) {
        if (each instanceof AnnotationValue.OfString text) {
          strings.add(text.stringValue());
        }
      }
    }
    return strings;
  }

  /** Returns the values of all elements of a name, with arrays flattened. */
  public static Stream<AnnotationValue> values(Annotation annotation, String element) {
    return annotation.elements().stream()
        .filter(each -> each.name().equalsString(element))
        .flatMap(each ->
            each.value() instanceof AnnotationValue.OfArray array
                ? array.values().stream()
                : Stream.of(each.value()));
  }

  /** Like {@link #values}, for class literals, whose internal names it returns. */
  public static Stream<String> classes(Annotation annotation, String element) {
    return values(annotation, element)
        .map(each -> ClassIndex.internal(((AnnotationValue.OfClass) each).classSymbol()));
  }

  /** Whether a boolean element is given, and true. */
  public static boolean isTrue(Annotation annotation, String element) {
    return value(annotation, element) instanceof AnnotationValue.OfBoolean truth
        && truth.booleanValue();
  }

  private static @Nullable AnnotationValue value(Annotation annotation, String element) {
    for (AnnotationElement each : annotation.elements()) {
      if (each.name().equalsString(element)) {
        return each.value();
      }
    }
    return null;
  }
}
