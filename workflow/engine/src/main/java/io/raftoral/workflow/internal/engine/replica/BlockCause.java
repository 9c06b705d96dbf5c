package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.internal.payload.LargeValues;

/** Why a replica is blocked. Refines {@link RunProblem.Kind}, which is public and cannot grow. */
enum BlockCause {
  /** The payload store is unavailable. */
  STORE_OUTAGE,
  /** The code threw an exception that indicates a bug; see {@link Suspension}. */
  SUSPENSION,
  OTHER;

  static BlockCause of(Throwable failure) {
    return failure instanceof PayloadException payload && LargeValues.isOutage(payload)
        ? STORE_OUTAGE
        : OTHER;
  }
}
