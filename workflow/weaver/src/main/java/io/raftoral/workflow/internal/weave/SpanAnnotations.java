package io.raftoral.workflow.internal.weave;

import java.lang.classfile.Annotation;
import java.lang.classfile.Attributes;
import java.lang.classfile.MethodBuilder;
import java.lang.classfile.MethodElement;
import java.lang.classfile.MethodModel;
import java.lang.classfile.attribute.MethodParameterInfo;
import java.lang.classfile.attribute.MethodParametersAttribute;
import java.lang.classfile.attribute.RuntimeVisibleAnnotationsAttribute;
import java.lang.classfile.attribute.RuntimeVisibleParameterAnnotationsAttribute;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Moves OpenTelemetry's annotations, such as {@code @WithSpan}, from the stub that {@link
 * ClassWeaver} generates for a side effect to the method with its body. The stub runs on every
 * replica and in every replay, and the body once per attempt.
 */
final class SpanAnnotations {
  private static final String PACKAGE = "Lio/opentelemetry/instrumentation/annotations/";

  private SpanAnnotations() {}

  static boolean isPresent(MethodModel method) {
    return !of(method).isEmpty();
  }

  /** Returns an attribute of the original method without these annotations. */
  static MethodElement removeFrom(MethodElement element) {
    return element instanceof RuntimeVisibleAnnotationsAttribute all
        ? RuntimeVisibleAnnotationsAttribute.of(
            all.annotations().stream().filter(each -> !matches(each)).toList())
        : element;
  }

  /**
   * Copies the OpenTelemetry annotations to the body, with the parameter metadata that
   * {@code @SpanAttribute} needs. The body has one more parameter.
   */
  static void copy(MethodModel method, MethodBuilder body) {
    body.with(RuntimeVisibleAnnotationsAttribute.of(of(method)));
    method
        .findAttribute(Attributes.runtimeVisibleParameterAnnotations())
        .map(all -> append(all.parameterAnnotations(), List.<Annotation>of()))
        .map(RuntimeVisibleParameterAnnotationsAttribute::of)
        .ifPresent(body::with);
    method
        .findAttribute(Attributes.methodParameters())
        .map(all -> append(all.parameters(), MethodParameterInfo.ofParameter(Optional.empty(), 0)))
        .map(MethodParametersAttribute::of)
        .ifPresent(body::with);
  }

  private static List<Annotation> of(MethodModel method) {
    return method.findAttribute(Attributes.runtimeVisibleAnnotations()).stream()
        .flatMap(all -> all.annotations().stream())
        .filter(SpanAnnotations::matches)
        .toList();
  }

  private static boolean matches(Annotation annotation) {
    return annotation.className().stringValue().startsWith(PACKAGE);
  }

  private static <T> List<T> append(List<T> list, T last) {
    List<T> all = new ArrayList<>(list);
    all.add(last);
    return all;
  }
}
