package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.internal.bytecode.DataClasses;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.time.temporal.Temporal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Hashes the contents of {@linkplain DataClasses data objects}, arrays and JDK collections, to
 * compare them with themselves later. Services and thread-safe collections are opaque, because
 * other runs may change them. Large values are hashed only in part.
 */
public final class MutableState {
  private static final int MAX_VALUES = 1_000;
  private static final int MAX_DEPTH = 16;

  private static final ClassValue<List<Field>> FIELDS =
      new ClassValue<>() {
        @Override
        @SuppressWarnings("MixedMutabilityReturnType")
        protected List<Field> computeValue(Class<?> type) {
          List<Field> fields = new ArrayList<>();
          for (Class<?> each = type; each != null; each = each.getSuperclass()) {
            List<String> methods =
                Arrays.stream(each.getDeclaredMethods()).map(Method::getName).toList();
            for (Field field : each.getDeclaredFields()) {
              if (DataClasses.isState(field.getModifiers())) {
                if (DataClasses.isHidden(field.getName(), field.getModifiers(), methods)
                    || !field.trySetAccessible()) {
                  return List.of();
                }
                fields.add(field);
              }
            }
          }
          return fields;
        }
      };

  private final Object[] shared;
  private int remaining = MAX_VALUES;
  private long hash;

  private MutableState(Object[] shared) {
    this.shared = shared;
  }

  /** Hashes a value, except for the given objects that all runs share. */
  public static long hash(@Nullable Object value, Object... shared) {
    MutableState state = new MutableState(shared);
    try {
      state.add(value, 0);
      return state.hash;
    } catch (IllegalAccessException | RuntimeException | LinkageError unreadable) {
      // The check must not fail a side effect, for example over a concurrent modification.
      return 0;
    }
  }

  @SuppressWarnings("ReferenceEquality") // an equal object may belong to the run
  private void add(@Nullable Object value, int depth) throws IllegalAccessException {
    mix(value == null ? 1 : 2);
    if (--remaining < 0 || value == null || depth > MAX_DEPTH) {
      return;
    }
    for (Object each : shared) {
      if (each == value) {
        return;
      }
    }
    switch (value) {
      case Object scalar when isScalar(scalar) -> mix(value.hashCode());
      case Collection<?> elements when isUnshared(value) -> addAll(elements, depth);
      case Map<?, ?> map when isUnshared(value) -> {
        addAll(map.keySet(), depth);
        addAll(map.values(), depth);
      }
      case Object array when array.getClass().isArray() -> {
        for (int i = 0; i < Array.getLength(array) && remaining > 0; i++) {
          add(Array.get(array, i), depth + 1);
        }
      }
      default -> {
        for (Field field : FIELDS.get(value.getClass())) {
          add(field.get(value), depth + 1);
        }
      }
    }
  }

  private void addAll(Collection<?> elements, int depth) throws IllegalAccessException {
    mix(elements.size());
    for (var each = elements.iterator(); each.hasNext() && remaining > 0; ) {
      add(each.next(), depth + 1);
    }
  }

  private static boolean isScalar(Object value) {
    return value instanceof String
        || value instanceof Number
        || value instanceof Boolean
        || value instanceof Character
        || value instanceof Enum
        || value instanceof Temporal
        || value instanceof UUID;
  }

  private static boolean isUnshared(Object collection) {
    Class<?> type = collection.getClass();
    return type.getPackageName().equals("java.util") && !type.getName().contains("Synchronized");
  }

  private void mix(int value) {
    hash = (hash + value) * 0x9E37_79B9_7F4A_7C15L;
  }
}
