package io.raftoral.raft.trace;

/**
 * Receives every state transition of a Raft core, in order. It is called on the core's thread
 * during the transition, so it must not call the core. With {@link #NONE}, no events are created.
 */
@FunctionalInterface
public interface Tracer {
  /** A tracer that disables tracing and has no overhead. */
  Tracer NONE = event -> {};

  /** Receives the event for one state transition. */
  void trace(TraceEvent event);
}
