package io.raftoral.workflow.internal.annotated;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.internal.support.ApplicationFrames;
import io.raftoral.workflow.internal.weave.HandlerMethod;
import java.io.Serializable;
import java.lang.invoke.MethodHandleInfo;
import java.lang.invoke.SerializedLambda;
import java.lang.reflect.Method;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The target of a method reference.
 *
 * @param type the workflow class
 * @param method the target's name; for a lambda, the name of its synthetic method
 * @param descriptor its parameters and its result
 * @param boxedResult the Kotlin value class that the caller expects, if the target returns its
 *     underlying value
 */
record Reference(
    WorkflowClass type, String method, String descriptor, @Nullable ReturnValue boxedResult) {

  /**
   * Resolves a method reference.
   *
   * @throws ConfigurationException if it cannot be resolved, or its class is not a workflow
   */
  static Reference of(Serializable reference) {
    Class<?> referenceClass = reference.getClass();
    try {
      Method replace = writeReplace(referenceClass);
      if (replace == null) {
        return ofClass(referenceClass);
      }
      replace.setAccessible(true);
      return ofLambda(
          (SerializedLambda) replace.invoke(reference), referenceClass.getClassLoader());
    } catch (ReflectiveOperationException e) {
      throw new ConfigurationException(
          "a workflow method must be given as a method reference, such as Checkout::run", e);
    }
  }

  private static @Nullable Method writeReplace(Class<?> referenceClass) {
    return Stream.of(referenceClass.getDeclaredMethods())
        .filter(each -> each.getName().equals("writeReplace"))
        .findFirst()
        .orElse(null);
  }

  private static Reference ofLambda(SerializedLambda lambda, @Nullable ClassLoader loader)
      throws ClassNotFoundException {
    String signature = lambda.getInstantiatedMethodType();
    Class<?> type =
        Class.forName(
            signature.substring(2, signature.indexOf(';')).replace('/', '.'), false, loader);
    String method = lambda.getImplMethodName();
    String descriptor = withOriginalNames(lambda.getImplMethodSignature());
    if (lambda.getImplMethodKind() == MethodHandleInfo.REF_invokeStatic) {
      Wrappers.Forwarding wrapper =
          Wrappers.wrapped(loader, withOriginalNames(lambda.getImplClass()), method, descriptor);
      if (wrapper != null) {
        return ofCall(type, wrapper.call(), wrapper.resultBox());
      }
    }
    return new Reference(WorkflowClass.of(type), method, descriptor, null);
  }

  /** Restores the class names that weaving at registration has changed. */
  private static String withOriginalNames(String names) {
    return ApplicationFrames.withOriginalNames(names);
  }

  /** Resolves a reference that Kotlin has compiled to a class. */
  private static Reference ofClass(Class<?> referenceClass) throws ReflectiveOperationException {
    String name = withOriginalNames(referenceClass.getName()).replace('.', '/');
    String resultBox = null;
    Method target = null;
    Wrappers.Call call = null;
    for (Method method : referenceClass.getDeclaredMethods()) {
      Wrappers.Forwarding wrapper =
          Wrappers.wrapped(
              referenceClass.getClassLoader(),
              name,
              method.getName(),
              withOriginalNames(WorkflowClass.descriptor(method)));
      if (wrapper != null && method.getParameterCount() > 0) {
        // The bridge method boxes the result.
        resultBox = resultBox == null ? wrapper.resultBox() : resultBox;
        if (target == null && !method.isSynthetic()) {
          target = method;
          call = wrapper.call();
        }
      }
    }
    if (target == null || call == null) {
      throw new NoSuchMethodException(
          "of " + referenceClass.getName() + " that calls a workflow's");
    }
    return ofCall(target.getParameterTypes()[0], call, resultBox);
  }

  private static Reference ofCall(Class<?> type, Wrappers.Call call, @Nullable String resultBox)
      throws ClassNotFoundException {
    return new Reference(
        WorkflowClass.of(type),
        call.method(),
        call.descriptor(),
        resultBox == null
            ? null
            : new ReturnValue(
                Class.forName(resultBox.replace('/', '.'), false, type.getClassLoader())));
  }

  /** Returns the workflow class, or throws if the reference is not to its entry method. */
  WorkflowClass entry() {
    if (!type.entry().getName().equals(method)) {
      String name = type.type().getSimpleName();
      throw new ConfigurationException(
          name
              + " must be started by its entry method, "
              + name
              + "::"
              + type.entry().getName()
              + ", not by "
              + displayName());
    }
    return boxedResult == null ? type : type.returning(boxedResult);
  }

  /** Returns the referenced handler, which must be of the given kind. */
  TypedHandler handler(HandlerMethod.Kind kind) {
    for (TypedHandler each : type.handlers()) {
      if (each.method().getName().equals(method)
          && WorkflowClass.descriptor(each.method()).equals(descriptor)
          && each.kind() == kind) {
        return boxedResult == null ? each : each.returning(boxedResult);
      }
    }
    throw new ConfigurationException(
        type.type().getSimpleName()
            + "::"
            + displayName()
            + " is not annotated as a @"
            + kind.annotation()
            + " method: add the annotation, or use another method");
  }

  private String displayName() {
    return method.startsWith("lambda$") ? "a lambda" : method;
  }
}
