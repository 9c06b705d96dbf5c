package io.raftoral.workflow.internal.payload;

import java.lang.reflect.GenericArrayType;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes types that are not data, such as streams, functions and futures, which JSON cannot
 * represent.
 */
public final class NonDataTypes {
  private static final Pattern BEHAVIOR_TYPES =
      Pattern.compile(
          "java/util/(stream|function)/.*|java/lang/(Thread.*|Runnable|Process.*|ClassLoader)"
              + "|java/util/(Iterator|ListIterator|Spliterator.*|Scanner|Timer)"
              + "|java/util/concurrent/(locks/.*|.*Future.*|.*Execut.*|Callable|Semaphore|.*Latch|.*Barrier)"
              + "|java/io/.*(Stream|Reader|Writer)|java/net/(.*Socket|http/.*)|java/sql/(Connection|.*Statement|ResultSet)"
              + "|java/util/(BitSet|Enumeration)|java/nio/channels/.*|java/sql/(Blob|Clob)|javax/sql/.*"
              + "|java/time/(Clock|InstantSource)");

  /** Matches the futures and publishers of the JDK and of libraries. */
  private static final Pattern PROMISE =
      Pattern.compile(
          "java/util/concurrent/(.*Future.*|CompletionStage|Flow.*)|(reactor/core/publisher|io/reactivex|io/smallrye/mutiny"
              + "|org/reactivestreams|kotlinx/coroutines|scala/concurrent)/.*|(io/vertx/core|io/netty/util/concurrent"
              + "|com/google/common/util/concurrent)/.*(Future|Promise)");

  private NonDataTypes() {}

  /**
   * Whether a class represents behavior or a resource instead of data.
   *
   * @param name its internal name
   */
  public static boolean isBehavior(String name) {
    return BEHAVIOR_TYPES.matcher(name).matches();
  }

  /** Whether a class is a future or a publisher. */
  public static boolean promise(String name) {
    return PROMISE.matcher(name).matches();
  }

  /** Returns why a type or one of its components is not data, or null. */
  static @Nullable String problem(Type type) {
    return problem(type, new HashSet<>());
  }

  private static @Nullable String problem(Type type, Set<Type> seen) {
    if (!seen.add(type)) {
      return null;
    }
    List<Type> parts = new ArrayList<>();
    switch (type) {
      case Class<?> rawClass -> {
        String name = rawClass.getName().replace('.', '/');
        if (isPromiseSubtype(rawClass)) {
          return rawClass.getSimpleName()
              + " is asynchronous and cannot be serialized: wait for its result inside the side effect, and return that";
        }
        if (isBehavior(name)) {
          return rawClass.getSimpleName() + " is not serializable";
        }
        if (rawClass.isArray()) {
          parts.add(rawClass.getComponentType());
        }
        RecordComponent[] components = rawClass.getRecordComponents();
        // An annotated class may define its own serialization.
        if (components != null && rawClass.getAnnotations().length == 0) {
          Arrays.stream(components)
              .filter(each -> each.getAnnotations().length == 0)
              .map(RecordComponent::getGenericType)
              .forEach(parts::add);
        }
      }
      case ParameterizedType generic -> {
        parts.add(generic.getRawType());
        parts.addAll(List.of(generic.getActualTypeArguments()));
      }
      case GenericArrayType array -> parts.add(array.getGenericComponentType());
      case WildcardType wildcard -> parts.addAll(List.of(wildcard.getUpperBounds()));
      default -> {
        // A type variable cannot be checked.
      }
    }
    for (Type part : parts) {
      String problem = problem(part, seen);
      if (problem != null) {
        return problem;
      }
    }
    return null;
  }

  /** Whether a class is, or inherits from, a future or a publisher. */
  private static boolean isPromiseSubtype(@Nullable Class<?> type) {
    return type != null
        && (promise(type.getName().replace('.', '/'))
            || isPromiseSubtype(type.getSuperclass())
            || Arrays.stream(type.getInterfaces()).anyMatch(NonDataTypes::isPromiseSubtype));
  }
}
