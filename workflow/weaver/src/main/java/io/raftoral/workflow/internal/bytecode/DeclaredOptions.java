package io.raftoral.workflow.internal.bytecode;

import io.raftoral.workflow.internal.bytecode.ClassIndex.Declared;
import java.lang.classfile.Annotation;
import java.lang.classfile.AnnotationValue;
import java.util.Objects;
import java.util.stream.Stream;

/** The options that a {@code @SideEffect} method and its class declare, read from class files. */
public final class DeclaredOptions {
  private final ClassIndex index;
  private final Declared effect;
  private final Annotation options;

  /** Reads the options of a method that has the annotation. */
  public DeclaredOptions(ClassIndex index, Declared effect) {
    this.index = index;
    this.effect = effect;
    options =
        Objects.requireNonNull(
            Annotated.sideEffect(index.lineage(effect.owner()), effect.method()));
  }

  /** Whether an option whose value is a string is set. */
  public boolean has(String option) {
    return !Annotated.string(options, option, "").isEmpty();
  }

  /** Whether any of the three timeouts is set. */
  public boolean hasTimeLimit() {
    return has("timeout") || has("totalTimeout") || has("heartbeatTimeout");
  }

  /** Whether the side effect is at-least-once, and states no retry policy. */
  public boolean isAtLeastOnceWithoutRetry() {
    return Annotated.constant(options, "delivery", "AT_LEAST_ONCE").equals("AT_LEAST_ONCE")
        && options.elements().stream().noneMatch(each -> each.name().equalsString("retry"));
  }

  /** Returns the error message for a side effect without a time limit. */
  public String missingTimeLimit() {
    String owner = ClassIndex.name(effect.owner()).replaceAll(".*[/$]", "");
    return "@SideEffect "
        + owner
        + "."
        + effect.method().methodName()
        + " has no time limit: write @SideEffect(timeout = \"10s\"), or add @SideEffectDefaults(timeout = \"10s\") to "
        + owner
        + ". A heartbeatTimeout also counts";
  }

  /**
   * Whether the step retries an exception and all of its subclasses, and then waits for an operator
   * instead of throwing it.
   *
   * @param waitsByDefault false for a read-only step in an update handler, and for a workflow's own
   *     tool
   */
  public boolean waitsAfter(String exception, boolean waitsByDefault) {
    boolean waits =
        retries(options)
            .map(retry -> Annotated.isTrue(retry, "thenWait"))
            .findFirst()
            .orElse(waitsByDefault && !has("totalTimeout"));
    return waits
        && !Annotated.constant(options, "delivery", "").equals("AT_MOST_ONCE")
        && Stream.concat(Stream.of(options), retries(options))
            .flatMap(each -> Annotated.classes(each, "notOn"))
            .noneMatch(
                each -> index.isSubtype(exception, each) || index.isSubtype(each, exception));
  }

  public boolean isReadOnly() {
    return Annotated.isTrue(options, "readOnly");
  }

  private static Stream<Annotation> retries(Annotation options) {
    return Annotated.values(options, "retry")
        .map(each -> ((AnnotationValue.OfAnnotation) each).annotation());
  }
}
