package io.raftoral.workflow.internal.base;

import java.util.List;

/** An interceptor that records exceptions, and must omit their messages if values are encrypted. */
public interface Discreet {
  /** Makes the interceptor record exceptions as {@link DiscreetException}s. */
  void beDiscreet();

  /** Calls {@link #beDiscreet} on the interceptors that implement this interface. */
  static void tell(List<?> interceptors) {
    for (Object each : interceptors) {
      if (each instanceof Discreet discreet) {
        discreet.beDiscreet();
      }
    }
  }
}
