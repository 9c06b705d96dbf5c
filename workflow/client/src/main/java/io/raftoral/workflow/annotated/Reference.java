package io.raftoral.workflow.annotated;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.base.ApplicationFrames;
import io.raftoral.workflow.weave.HandlerMethod;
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
 */
record Reference(WorkflowClass type, String method, String descriptor) {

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
      Wrappers.Call call =
          Wrappers.wrapped(loader, withOriginalNames(lambda.getImplClass()), method, descriptor);
      if (call != null) {
        return new Reference(WorkflowClass.of(type), call);
      }
    }
    return new Reference(WorkflowClass.of(type), method, descriptor);
  }

  /** Restores the class names that weaving at registration has changed. */
  private static String withOriginalNames(String names) {
    return ApplicationFrames.withOriginalNames(names);
  }

  /** Resolves a reference that Kotlin has compiled to a class. */
  private static Reference ofClass(Class<?> referenceClass) throws NoSuchMethodException {
    String name = withOriginalNames(referenceClass.getName()).replace('.', '/');
    for (Method method : referenceClass.getDeclaredMethods()) {
      if (!method.isSynthetic() && method.getParameterCount() > 0) {
        Wrappers.Call call =
            Wrappers.wrapped(
                referenceClass.getClassLoader(),
                name,
                method.getName(),
                withOriginalNames(WorkflowClass.descriptor(method)));
        if (call != null) {
          return new Reference(WorkflowClass.of(method.getParameterTypes()[0]), call);
        }
      }
    }
    throw new NoSuchMethodException("of " + referenceClass.getName() + " that calls a workflow's");
  }

  private Reference(WorkflowClass type, Wrappers.Call call) {
    this(type, call.method(), call.descriptor());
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
    return type;
  }

  /** Returns the referenced handler, which must be of the given kind. */
  TypedHandler handler(HandlerMethod.Kind kind) {
    for (TypedHandler each : type.handlers()) {
      if (each.method().getName().equals(method)
          && WorkflowClass.descriptor(each.method()).equals(descriptor)
          && each.kind() == kind) {
        return each;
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
