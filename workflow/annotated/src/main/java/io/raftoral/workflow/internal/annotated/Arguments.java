package io.raftoral.workflow.internal.annotated;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.internal.payload.Generics;
import io.raftoral.workflow.internal.payload.Payloads;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a method's arguments as one JSON value: null for none, the value for one, and an array
 * for several. A single argument is encoded like the input of a plain workflow.
 */
final class Arguments {
  private final Method method;
  private final Type[] types;

  /**
   * Creates the encoder for a method's parameters.
   *
   * @param workflowClass the workflow class, against which the type variables of an inherited
   *     method are resolved
   */
  Arguments(Class<?> workflowClass, Method method) {
    this.method = method;
    types =
        Arrays.stream(method.getGenericParameterTypes())
            .map(each -> Generics.resolve(workflowClass, each))
            .toArray(Type[]::new);
  }

  /** The types of the parameters. */
  List<Type> types() {
    return List.of(types);
  }

  /** Returns the single input type that represents all parameters in the plain API. */
  Type inputType() {
    return switch (types.length) {
      case 0 -> Void.class;
      case 1 -> boxed(types[0]);
      default -> new Payloads.Parts(types());
    };
  }

  /**
   * Validates a caller's arguments.
   *
   * @throws ConfigurationException if they do not match the method's parameters
   */
  void check(@Nullable Object... arguments) {
    Class<?>[] parameters = method.getParameterTypes();
    boolean fits = arguments.length == parameters.length;
    for (int i = 0; fits && i < arguments.length; i++) {
      Object value = arguments[i];
      fits = value == null ? !parameters[i].isPrimitive() : boxed(parameters[i]).isInstance(value);
    }
    if (!fits) {
      String actualTypes =
          Arrays.stream(arguments)
              .map(each -> each == null ? "null" : each.getClass().getSimpleName())
              .collect(Collectors.joining(", "));
      throw new ConfigurationException(
          method.getDeclaringClass().getSimpleName()
              + "."
              + signature()
              + " was called with ("
              + actualTypes
              + ")");
    }
  }

  private String signature() {
    return method.getName()
        + Arrays.stream(method.getParameters())
            .map(Parameter::getParameterizedType)
            .map(
                each -> each instanceof Class<?> plain ? plain.getSimpleName() : each.getTypeName())
            .collect(Collectors.joining(", ", "(", ")"));
  }

  /** Packs arguments into an input of type {@link #inputType}. */
  @Nullable Object encode(@Nullable Object... given) {
    // Kotlin appends a hash to the name of a method that takes the underlying value of a value
    // class.
    @Nullable Object[] arguments = method.getName().contains("-") ? unboxed(given) : given;
    check(arguments);
    return switch (types.length) {
      case 0 -> null;
      case 1 -> arguments[0];
      default -> arguments;
    };
  }

  private @Nullable Object[] unboxed(@Nullable Object[] given) {
    Class<?>[] parameters = method.getParameterTypes();
    @Nullable Object[] arguments = Arrays.copyOf(given, given.length, Object[].class);
    for (int i = 0; i < Math.min(given.length, parameters.length); i++) {
      Object value = given[i];
      if (value != null && !boxed(parameters[i]).isInstance(value)) {
        for (Method each : value.getClass().getDeclaredMethods()) {
          if (each.getName().equals(Wrappers.KOTLIN_UNBOX) && each.trySetAccessible()) {
            arguments[i] = Invocation.callQuietly(() -> each.invoke(value));
          }
        }
      }
    }
    return arguments;
  }

  /** Unpacks an input into the method's arguments. */
  @Nullable Object[] decode(@Nullable Object input) {
    return switch (types.length) {
      case 0 -> new Object[0];
      case 1 -> new @Nullable Object[] {input};
      default -> (@Nullable Object[]) Objects.requireNonNull(input);
    };
  }

  static Type boxed(Type type) {
    return type instanceof Class<?> plain ? boxed(plain) : type;
  }

  static Class<?> boxed(Class<?> type) {
    return MethodType.methodType(type).wrap().returnType();
  }
}
