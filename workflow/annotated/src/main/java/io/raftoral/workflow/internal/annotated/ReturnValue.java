package io.raftoral.workflow.internal.annotated;

import io.raftoral.workflow.internal.payload.Generics;
import java.lang.reflect.Method;
import java.lang.reflect.Type;

/** A method's return type. */
record ReturnValue(Type type) {
  static ReturnValue of(Class<?> workflowClass, Method method) {
    return new ReturnValue(Generics.resolve(workflowClass, method.getGenericReturnType()));
  }

  /** Returns the boxed type, which the plain API uses as the result type. */
  Type plainType() {
    return type == void.class ? Void.class : Arguments.boxed(type);
  }
}
