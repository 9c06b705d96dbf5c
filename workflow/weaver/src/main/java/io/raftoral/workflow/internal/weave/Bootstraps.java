package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.internal.base.InheritedVariables;
import java.lang.invoke.CallSite;
import java.lang.invoke.ConstantCallSite;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;
import org.jspecify.annotations.Nullable;

/**
 * The bootstrap methods for the {@code invokedynamic} instructions that {@link ClassWeaver} inserts
 * into workflow classes. Not for use by applications.
 */
public final class Bootstraps {
  private static final MethodHandle ASSIGN =
      find(AssignSite.class, "assign", void.class, Object.class, Object.class);
  private static final MethodHandle READ = find(ReadSite.class, "read", Object.class, Object.class);
  private static final MethodHandle READS_SNAPSHOT = findSnapshotTest();
  private static final MethodHandle CALL =
      find(EffectSite.class, "call", Object.class, Object[].class);

  private Bootstraps() {}

  /**
   * Links an assignment of a replicated field.
   *
   * @param type (object, value)void
   */
  public static CallSite assign(
      MethodHandles.Lookup caller, String field, MethodType type, String variable)
      throws ReflectiveOperationException {
    Class<?> owner = type.parameterType(0);
    Class<?> fieldType = type.parameterType(1);
    AssignSite site =
        new AssignSite(
            variable,
            type.wrap().parameterType(1),
            caller.findGetter(owner, field, fieldType).asType(MethodType.genericMethodType(1)),
            caller
                .findSetter(owner, field, fieldType)
                .asType(MethodType.methodType(void.class, Object.class, Object.class)));
    return new ConstantCallSite(ASSIGN.bindTo(site).asType(type));
  }

  /**
   * Links a read of a replicated field. Branches and side effects may read a snapshot instead.
   *
   * @param type (object)value
   */
  public static CallSite read(
      MethodHandles.Lookup caller, String field, MethodType type, String variable)
      throws ReflectiveOperationException {
    MethodHandle getter = caller.findGetter(type.parameterType(0), field, type.returnType());
    ReadSite site = new ReadSite(variable, getter.asType(MethodType.genericMethodType(1)));
    return new ConstantCallSite(
        MethodHandles.guardWithTest(
            MethodHandles.dropArguments(READS_SNAPSHOT, 0, type.parameterList()),
            READ.bindTo(site).asType(type),
            getter));
  }

  /** Links a call of a side effect. */
  public static CallSite effect(MethodHandles.Lookup caller, String name, MethodType type)
      throws ReflectiveOperationException {
    for (Method method : caller.lookupClass().getDeclaredMethods()) {
      if (method.getName().equals(name)
          && method.isAnnotationPresent(io.raftoral.workflow.annotation.SideEffect.class)
          && (type.equals(MethodType.methodType(method.getReturnType(), method.getParameterTypes()))
              || type.equals(
                  MethodType.methodType(method.getReturnType(), method.getParameterTypes())
                      .insertParameterTypes(0, caller.lookupClass())))) {
        EffectSite site = new EffectSite(caller, method);
        return new ConstantCallSite(
            CALL.bindTo(site).asCollector(Object[].class, type.parameterCount()).asType(type));
      }
    }
    throw new NoSuchMethodException(
        "@SideEffect " + caller.lookupClass().getName() + "." + name + type);
  }

  /** Links a durable call of a service's side effect, which the class {@code owner} declares. */
  public static CallSite service(
      MethodHandles.Lookup caller, String name, MethodType type, String owner, String descriptor)
      throws ReflectiveOperationException {
    EffectSite site =
        EffectSite.ofService(
            Effects.method(caller.lookupClass().getClassLoader(), owner, name, descriptor));
    return new ConstantCallSite(
        CALL.bindTo(site).asCollector(Object[].class, type.parameterCount()).asType(type));
  }

  /**
   * Links a {@link Twin}'s access to a member that it cannot use directly, such as a private member
   * of a class in the same source file.
   *
   * @param kind what to do with the member, by the name of an {@link Access}
   * @param owner the class that declares it
   * @param descriptor of the member itself
   */
  public static CallSite access(
      MethodHandles.Lookup caller,
      String member,
      MethodType type,
      String kind,
      String owner,
      String descriptor)
      throws ReflectiveOperationException {
    ClassLoader loader = caller.lookupClass().getClassLoader();
    Class<?> declaring = Class.forName(owner, false, loader);
    MethodHandles.Lookup privateLookup =
        MethodHandles.privateLookupIn(declaring, MethodHandles.lookup());
    MethodHandle handle =
        Access.valueOf(kind).find(privateLookup, declaring, member, descriptor, loader);
    return new ConstantCallSite(handle.asType(type));
  }

  /** The call site of an assignment to a replicated field. */
  record AssignSite(String variable, Class<?> type, MethodHandle getter, MethodHandle setter) {
    void assign(Object object, @Nullable Object value) throws Throwable {
      Journaled run = ((Woven) object).raftoral$run();
      if (run != null) {
        run.assign(variable, type, getter.invokeExact(object), value);
      }
      setter.invokeExact(object, value);
    }
  }

  /** The call site of a read of a replicated field. */
  record ReadSite(String variable, MethodHandle getter) {
    @Nullable Object read(Object object) throws Throwable {
      Object currentValue = getter.invokeExact(object);
      return ((Woven) object).raftoral$run() == null
          ? currentValue
          : InheritedVariables.valueOf(variable, currentValue);
    }
  }

  private static MethodHandle findSnapshotTest() {
    try {
      return MethodHandles.lookup()
          .findStatic(InheritedVariables.class, "areBound", MethodType.methodType(boolean.class));
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }

  private static MethodHandle find(
      Class<?> in, String name, Class<?> returned, Class<?>... parameters) {
    try {
      return MethodHandles.lookup()
          .findVirtual(in, name, MethodType.methodType(returned, parameters));
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }
}
