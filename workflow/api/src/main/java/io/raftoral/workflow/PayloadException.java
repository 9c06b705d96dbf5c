package io.raftoral.workflow;

import io.raftoral.workflow.internal.spi.ClientProvider;
import org.jspecify.annotations.Nullable;

/** Thrown when a value cannot be serialized or deserialized. */
public final class PayloadException extends RaftoralException {
  private static final long serialVersionUID = 1L;

  /** Transient, so that it is no part of a stored value. */
  transient ClientProvider.@Nullable CodecFailure codecFailure;

  /** Creates an exception without a cause. */
  public PayloadException(String message) {
    super(message);
  }

  /** Creates an exception with a cause, which may be null. */
  public PayloadException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
