package io.raftoral.workflow;

import org.jetbrains.annotations.ApiStatus;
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
  private transient @Nullable RefusalDetail detail;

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

  /** Refines {@link Code}, which cannot grow without breaking users' switches. */
  @ApiStatus.Internal
  public enum RefusalDetail {
    NONE,
    /** The caller lacks a certificate, a role or the right to take a task. */
    DENIED,
    /** The node cannot read the request, usually because it runs an older release. */
    UNSUPPORTED;

    /** Returns the detail of a failed request. */
    public static RefusalDetail of(RaftoralException failure) {
      if (!(failure instanceof RefusedException refused)) {
        return NONE;
      }
      return refused.detail != null ? refused.detail : infer(String.valueOf(refused.getMessage()));
    }

    /**
     * The only place that recognizes a refusal by its message. An exception that an interceptor has
     * copied lacks the detail, and a denial must not count as a permanent failure.
     */
    public static RefusalDetail infer(String message) {
      if (message.matches("[\\w.-]+ is not authorized: .*")) {
        return DENIED;
      }
      return message.matches("(?s)[^:\"]+ cannot read the request: .*") ? UNSUPPORTED : NONE;
    }

    /** Adds this detail to a new exception, and returns the exception. */
    public RaftoralException attachTo(RaftoralException failure) {
      if (failure instanceof RefusedException refused) {
        refused.detail = this;
      }
      return failure;
    }
  }
}
