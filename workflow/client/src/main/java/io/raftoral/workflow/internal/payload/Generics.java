package io.raftoral.workflow.internal.payload;

import java.lang.reflect.Array;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Resolves a superclass's type variables in a subclass, for example {@code List<I>} to {@code
 * List<String>}.
 */
public final class Generics {
  private Generics() {}

  /** A generic type with these arguments. */
  public record Parameterized(Class<?> raw, List<Type> arguments, @Nullable Type owner)
      implements ParameterizedType {
    @Override
    public Type[] getActualTypeArguments() {
      return arguments.toArray(Type[]::new);
    }

    @Override
    public Type getRawType() {
      return raw;
    }

    @Override
    public @Nullable Type getOwnerType() {
      return owner;
    }

    /** As errors show it, {@code java.util.List<java.lang.String>}. */
    @Override
    public String toString() {
      return raw.getTypeName()
          + arguments.stream().map(Type::getTypeName).collect(Collectors.joining(", ", "<", ">"));
    }
  }

  /**
   * Replaces the type variables in a type with the arguments that the class {@code in} gives them.
   *
   * @param type as it is declared in a supertype of {@code in}, or in the class itself
   */
  public static Type resolve(Class<?> in, Type type) {
    return resolve(in, type, variable -> Object.class);
  }

  /** Like {@link #resolve(Class, Type)}, with replacements for the variables that remain. */
  public static Type resolve(Class<?> in, Type type, Function<TypeVariable<?>, Type> unbound) {
    if (type instanceof Class<?>) {
      return type;
    }
    Map<TypeVariable<?>, Type> bindings = new HashMap<>();
    bind(in, bindings);
    return substitute(each -> substitute(unbound, bindings.getOrDefault(each, each)), type);
  }

  /** Returns the method that a compiler-generated bridge calls, or any other method unchanged. */
  public static Method bridged(Method method) {
    if (!method.isBridge()) {
      return method;
    }
    Class<?> in = method.getDeclaringClass();
    List<Method> overloads =
        methods(in)
            .filter(each ->
                each.getName().equals(method.getName())
                    && !each.isBridge()
                    && !Modifier.isPrivate(each.getModifiers()))
            .toList();
    Function<Method, List<Type>> parameters =
        each ->
            Arrays.stream(each.getGenericParameterTypes()).map(type -> resolve(in, type)).toList();
    return overloads.stream()
        .filter(each -> Arrays.equals(each.getParameterTypes(), method.getParameterTypes()))
        .map(parameters)
        .flatMap(
            declared -> overloads.stream().filter(each -> parameters.apply(each).equals(declared)))
        .findFirst()
        .orElse(method);
  }

  private static Stream<Method> methods(Class<?> type) {
    return Stream.concat(
        Arrays.stream(type.getDeclaredMethods()),
        Stream.concat(Stream.ofNullable(type.getSuperclass()), Arrays.stream(type.getInterfaces()))
            .flatMap(Generics::methods));
  }

  /** Adds the type arguments of a type and of its supertypes. */
  private static void bind(@Nullable Type type, Map<TypeVariable<?>, Type> bindings) {
    if (type instanceof ParameterizedType generic) {
      TypeVariable<?>[] variables = ((Class<?>) generic.getRawType()).getTypeParameters();
      for (int i = 0; i < variables.length; i++) {
        bindings.put(
            variables[i],
            substitute(
                each -> bindings.getOrDefault(each, each), generic.getActualTypeArguments()[i]));
      }
      bind(generic.getRawType(), bindings);
    } else if (type instanceof Class<?> plain) {
      Arrays.stream(plain.getGenericInterfaces()).forEach(each -> bind(each, bindings));
      bind(plain.getGenericSuperclass(), bindings);
    }
  }

  private static Type substitute(Function<TypeVariable<?>, Type> bindings, Type type) {
    return switch (type) {
      case TypeVariable<?> variable -> bindings.apply(variable);
      case WildcardType wildcard -> substitute(bindings, wildcard.getUpperBounds()[0]);
      case GenericArrayType array
          when substitute(bindings, array.getGenericComponentType())
              instanceof Class<?> component ->
          Array.newInstance(component, 0).getClass();
      case ParameterizedType generic ->
          new Parameterized(
              (Class<?>) generic.getRawType(),
              Arrays.stream(generic.getActualTypeArguments())
                  .map(each -> substitute(bindings, each))
                  .toList(),
              generic.getOwnerType());
      default -> type;
    };
  }
}
