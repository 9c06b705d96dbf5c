package io.raftoral.workflow;

import io.raftoral.workflow.internal.spi.ClientProvider;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when a request is refused. The request has not been executed, with one exception: an
 * update whose run ends before it is answered fails with {@link Code#RUN_ENDED}, although its
 * handler may have executed steps.
 */
public final class RefusedException extends RaftoralException {
  private static final long serialVersionUID = 1L;

  /** The reason why a request was refused. */
  public enum Code {
    /** The cluster currently has no leader. Retry the request. */
    NO_LEADER,
    /** The cluster is overloaded. Retry the request later. */
    OVERLOADED,
    /** The requested run, schedule or queue does not exist. */
    UNKNOWN_WORKFLOW,
    /** No such workflow type is registered. */
    UNKNOWN_TYPE,
    /**
     * The ID belongs to a run with a different type or input, or the request conflicts with an
     * existing schedule, deduplication key or revision.
     */
    ID_IN_USE,
    /** The request or its input is invalid. */
    BAD_REQUEST,
    /**
     * The run has ended, and accepts no more requests. An update that it accepted earlier may have
     * been partly executed; the message then says so.
     */
    RUN_ENDED,
    /**
     * The node is shutting down or has failed, or a node lacks something that the request requires.
     * Retry the request.
     */
    UNAVAILABLE
  }

  /** Why the request was refused. */
  private final Code code;

  /** Transient, so that it is no part of a stored value. */
  transient ClientProvider.@Nullable RefusalDetail detail;

  /**
   * Creates an exception with a reason code and a message that states what was refused and what to
   * do.
   */
  public RefusedException(Code code, String message) {
    super(message);
    this.code = code;
  }

  /** Returns the reason why the request was refused. */
  public Code code() {
    return code;
  }

  /** Returns whether the same request may succeed if it is retried later. */
  public boolean retryable() {
    return code == Code.NO_LEADER || code == Code.OVERLOADED || code == Code.UNAVAILABLE;
  }
}
