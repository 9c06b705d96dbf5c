package io.raftoral.workflow.annotated;

import io.raftoral.workflow.payload.Generics;
import java.lang.reflect.Method;
import java.lang.reflect.Type;

/** A method's return type. */
record ReturnValue(Type type) {
  static ReturnValue of(Class<?> in, Method method) {
    return new ReturnValue(Generics.resolve(in, method.getGenericReturnType()));
  }

  /** How it is declared in the plain API. */
  Type plainType() {
    return type == void.class ? Void.class : Arguments.boxed(type);
  }
}
