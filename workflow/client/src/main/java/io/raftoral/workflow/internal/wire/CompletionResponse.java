package io.raftoral.workflow.internal.wire;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import org.jspecify.annotations.Nullable;

/**
 * The value of the signal that responds to a {@link io.raftoral.workflow.Completion}: a result, or
 * the message of a failure.
 */
public record CompletionResponse<T>(@Nullable T result, @Nullable String failure) {

  /** Returns the type of a response with the given result type. */
  public static Type typeOf(Type result) {
    return new ResponseType(result);
  }

  /** Returns the JSON of a response with a result, which must be one well-formed JSON value. */
  public static String ofResult(String resultJson) {
    return "{\"result\":" + resultJson + "}";
  }

  /** Returns the JSON of a response with a failure, whose message must be a JSON string. */
  public static String ofFailure(String messageJson) {
    return "{\"failure\":" + messageJson + "}";
  }

  private record ResponseType(Type result) implements ParameterizedType {
    @Override
    public Type[] getActualTypeArguments() {
      return new Type[] {result};
    }

    @Override
    public Type getRawType() {
      return CompletionResponse.class;
    }

    @Override
    public @Nullable Type getOwnerType() {
      return null;
    }

    /** Error messages name the type that the user declared. */
    @Override
    public String getTypeName() {
      return result.getTypeName();
    }
  }
}
