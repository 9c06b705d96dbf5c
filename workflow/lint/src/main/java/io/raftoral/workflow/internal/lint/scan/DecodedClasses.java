package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.bytecode.Annotated;
import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import java.lang.classfile.AnnotationValue;
import java.lang.classfile.AttributedElement;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassModel;
import java.lang.classfile.constantpool.Utf8Entry;
import java.lang.reflect.AccessFlag;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the classes whose objects reach workflow code by decoding, and not from a constructor. */
final class DecodedClasses {
  private static final Pattern CLASS_NAME = Pattern.compile("L([^;<:()]+)[;<]");

  private final Scan scan;
  private final Set<String> found = new HashSet<>();

  private DecodedClasses(Scan scan) {
    this.scan = scan;
  }

  /** Returns the classes in the entry points' arguments and in the side effects' results. */
  static Set<String> of(Scan scan, Stream<Declared> entries, Stream<Declared> effects) {
    DecodedClasses classes = new DecodedClasses(scan);
    Stream.concat(
            entries.map(each -> signature(each).replaceFirst("[)].*", "")),
            effects.map(each -> signature(each).replaceFirst(".*[)]", "")))
        .flatMap(DecodedClasses::namesIn)
        .forEach(classes::add);
    return classes.found;
  }

  private void add(String type) {
    ClassModel model = scan.isApplication(type) ? scan.index().find(type) : null;
    if (model != null && found.add(type)) {
      subclasses(model).forEach(this::add);
      scan.index().lineage(model).stream()
          .flatMap(each -> each.fields().stream())
          .filter(field -> !field.flags().has(AccessFlag.STATIC))
          .flatMap(field -> namesIn(signature(field, field.fieldType())))
          .forEach(this::add);
    }
  }

  /** Returns the subclasses that a sealed type permits, or that {@code @JsonSubTypes} lists. */
  static Stream<String> subclasses(ClassModel type) {
    return Stream.concat(
        type.findAttribute(Attributes.permittedSubclasses()).stream()
            .flatMap(all -> all.permittedSubclasses().stream())
            .map(each -> each.asInternalName()),
        type.findAttribute(Attributes.runtimeVisibleAnnotations()).stream()
            .flatMap(all -> all.annotations().stream())
            .filter(each -> each.className().stringValue().endsWith("/JsonSubTypes;"))
            .flatMap(each -> Annotated.values(each, "value"))
            .flatMap(each ->
                Annotated.classes(((AnnotationValue.OfAnnotation) each).annotation(), "value")));
  }

  /** Returns the class names in a signature or descriptor. */
  static Stream<String> namesIn(String signature) {
    return CLASS_NAME.matcher(signature).results().map(each -> each.group(1));
  }

  static String signature(Declared method) {
    return signature(method.method(), method.method().methodType());
  }

  private static String signature(AttributedElement member, Utf8Entry descriptor) {
    return member
        .findAttribute(Attributes.signature())
        .map(each -> each.signature())
        .orElse(descriptor)
        .stringValue();
  }
}
