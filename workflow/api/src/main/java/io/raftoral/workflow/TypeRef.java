package io.raftoral.workflow;

import java.lang.reflect.GenericArrayType;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import org.jspecify.annotations.Nullable;

/**
 * Captures a generic type that a class literal cannot express, as in {@code new
 * TypeRef<List<Item>>() {}}. With just {@code List.class}, elements read from the journal or the
 * network are deserialized as maps instead of items.
 *
 * @param <T> the captured type
 */
public abstract class TypeRef<T extends @Nullable Object> {
  private final Type type;

  /**
   * Captures the type argument of the subclass.
   *
   * @throws ConfigurationException if the type argument is missing or contains a type variable
   */
  protected TypeRef() {
    if (!(getClass().getGenericSuperclass() instanceof ParameterizedType generic)
        || generic.getRawType() != TypeRef.class) {
      throw new ConfigurationException(
          "TypeRef needs a type argument, as in new TypeRef<List<String>>() {}");
    }
    type = generic.getActualTypeArguments()[0];
    rejectTypeVariables(type);
  }

  private TypeRef(Type type) {
    this.type = type;
  }

  private static void rejectTypeVariables(Type type) {
    switch (type) {
      case TypeVariable<?> variable ->
          throw new ConfigurationException(
              "TypeRef of "
                  + variable
                  + ", which is erased at run time: use a concrete type, or TypeRef.of");
      case ParameterizedType generic -> {
        for (Type argument : generic.getActualTypeArguments()) {
          rejectTypeVariables(argument);
        }
      }
      case GenericArrayType array -> rejectTypeVariables(array.getGenericComponentType());
      default -> {}
    }
  }

  /**
   * Returns a reference to a type that is known only at runtime. The caller must ensure that it
   * matches {@code T}.
   */
  @SuppressWarnings("TypeParameterUnusedInFormals") // the caller guarantees that the type matches T
  public static <T extends @Nullable Object> TypeRef<T> of(Type type) {
    return new Known<>(type);
  }

  /** Returns the captured type. */
  public final Type type() {
    return type;
  }

  /** Returns the raw class of the captured type. */
  public final Class<?> rawClass() {
    return raw(type);
  }

  private static Class<?> raw(Type type) {
    return switch (type) {
      case Class<?> plain -> plain;
      case ParameterizedType generic -> raw(generic.getRawType());
      case GenericArrayType array -> raw(array.getGenericComponentType()).arrayType();
      default -> Object.class;
    };
  }

  @Override
  public final boolean equals(@Nullable Object other) {
    return other instanceof TypeRef<?> that && type.equals(that.type);
  }

  @Override
  public final int hashCode() {
    return type.hashCode();
  }

  @Override
  public final String toString() {
    return type.getTypeName();
  }

  private static final class Known<T extends @Nullable Object> extends TypeRef<T> {
    Known(Type type) {
      super(type);
    }
  }
}
