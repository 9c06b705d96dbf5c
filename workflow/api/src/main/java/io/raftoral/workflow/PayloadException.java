package io.raftoral.workflow;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.Nullable;

/** Thrown when a value cannot be serialized or deserialized. */
public final class PayloadException extends RaftoralException {
  private static final long serialVersionUID = 1L;

  /** Transient, so that it is no part of a stored value. */
  private transient @Nullable CodecFailure codecFailure;

  /** Creates an exception without a cause. */
  public PayloadException(String message) {
    super(message);
  }

  /** Creates an exception with a cause, which may be null. */
  public PayloadException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  /** Marks a failure of the value codec, whose exception class and cause programs can observe. */
  @ApiStatus.Internal
  public enum CodecFailure {
    ENCRYPTION,
    DECRYPTION;

    /** Returns null unless the codec has failed. */
    public static @Nullable CodecFailure of(PayloadException failure) {
      return failure.codecFailure;
    }

    /** Marks a new exception, and returns it. */
    public PayloadException attachTo(PayloadException failure) {
      failure.codecFailure = this;
      return failure;
    }
  }
}
