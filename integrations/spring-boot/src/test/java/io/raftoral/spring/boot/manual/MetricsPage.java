package io.raftoral.spring.boot.manual;

import io.micrometer.observation.ObservationRegistry;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.tracing.RaftoralTraces;

/** The examples of docs/metrics.md. */
interface MetricsPage {
  default NodeBuilder trace(ObservationRegistry observationRegistry) {
    RaftoralTraces traces = new RaftoralTraces(observationRegistry);
    NodeBuilder builder = Raftoral.node("n1").clientInterceptor(traces).interceptor(traces);
    return builder;
  }
}
