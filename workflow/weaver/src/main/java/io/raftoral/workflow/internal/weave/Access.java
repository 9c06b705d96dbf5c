package io.raftoral.workflow.internal.weave;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles.Lookup;
import java.lang.invoke.MethodType;

/**
 * The kinds of access that a {@link Twin}, the rewritten copy of a workflow class, needs to
 * inaccessible members of other classes.
 */
enum Access {
  GET,
  SET,
  GET_STATIC,
  SET_STATIC,
  CALL,
  CALL_STATIC,
  CONSTRUCT;

  /** Returns the method handle for this access. */
  MethodHandle find(
      Lookup lookup, Class<?> owner, String member, String descriptor, ClassLoader loader)
      throws ReflectiveOperationException {
    return switch (this) {
      case GET -> lookup.findGetter(owner, member, fieldType(descriptor, loader));
      case SET -> lookup.findSetter(owner, member, fieldType(descriptor, loader));
      case GET_STATIC -> lookup.findStaticGetter(owner, member, fieldType(descriptor, loader));
      case SET_STATIC -> lookup.findStaticSetter(owner, member, fieldType(descriptor, loader));
      case CALL ->
          lookup.findVirtual(
              owner, member, MethodType.fromMethodDescriptorString(descriptor, loader));
      case CALL_STATIC ->
          lookup.findStatic(
              owner, member, MethodType.fromMethodDescriptorString(descriptor, loader));
      case CONSTRUCT ->
          lookup.findConstructor(owner, MethodType.fromMethodDescriptorString(descriptor, loader));
    };
  }

  private static Class<?> fieldType(String descriptor, ClassLoader loader) {
    return MethodType.fromMethodDescriptorString("()" + descriptor, loader).returnType();
  }
}
