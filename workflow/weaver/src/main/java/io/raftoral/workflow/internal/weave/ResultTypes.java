package io.raftoral.workflow.internal.weave;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.raftoral.workflow.internal.payload.Generics;
import io.raftoral.workflow.internal.payload.Payloads;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Resolves the type variables in the result types of side effects. */
public final class ResultTypes {
  /**
   * A class is replaced by {@code Object} if that decodes it too, or if it cannot hold every
   * result.
   */
  private static final ClassValue<Class<?>> DECODED_AS =
      new ClassValue<>() {
        @Override
        protected Class<?> computeValue(Class<?> type) {
          boolean isUntyped =
              Stream.of(String.class, Integer.class, ArrayList.class, LinkedHashMap.class)
                  .anyMatch(type::isAssignableFrom);
          Class<?> boxed = MethodType.methodType(type).wrap().returnType();
          return isUntyped || !keepsSubclasses(boxed) || !Payloads.keepsResultClass(boxed)
              ? Object.class
              : boxed;
        }
      };

  private ResultTypes() {}

  /** Released programs may ignore or forward a subclass, which an open class would refuse. */
  private static boolean keepsSubclasses(Class<?> type) {
    return Modifier.isFinal(type.getModifiers())
        || type.isSealed()
        || type.isAnnotationPresent(JsonTypeInfo.class)
        || (type.getClassLoader() == null && !Modifier.isAbstract(type.getModifiers()));
  }

  /** Returns the result type of a call. The operands are any receiver, and then the arguments. */
  static Type of(Method effect, Object[] operands) {
    int first = operands.length - effect.getParameterCount();
    return Generics.resolve(
        first == 0 ? effect.getDeclaringClass() : operands[0].getClass(),
        effect.getGenericReturnType(),
        variable -> {
          int parameter = classParameter(effect, variable);
          Object type = parameter < 0 ? variable.getBounds()[0] : operands[first + parameter];
          Object raw = type instanceof ParameterizedType generic ? generic.getRawType() : type;
          return raw instanceof Class<?> known ? DECODED_AS.get(known) : Object.class;
        });
  }

  /** Returns the variables that neither the receiver's class nor an argument binds. */
  public static Set<String> unboundVariables(Method method, Class<?> receiver) {
    Method effect = Generics.bridged(method);
    Set<String> names = new TreeSet<>();
    Generics.resolve(
        receiver,
        effect.getGenericReturnType(),
        variable -> {
          if (classParameter(effect, variable) < 0) {
            names.add(variable.getName());
          }
          return variable;
        });
    return names;
  }

  /** Returns the index of the parameter of type {@code Class<variable>}, or -1. */
  private static int classParameter(Method effect, TypeVariable<?> variable) {
    Type[] parameters = effect.getGenericParameterTypes();
    for (int i = 0; i < parameters.length; i++) {
      if (parameters[i] instanceof ParameterizedType generic
          && generic.getRawType() == Class.class
          && generic.getActualTypeArguments()[0].equals(variable)) {
        return i;
      }
    }
    return -1;
  }
}
