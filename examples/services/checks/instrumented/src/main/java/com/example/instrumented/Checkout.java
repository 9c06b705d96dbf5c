package com.example.instrumented;

import io.opentelemetry.api.trace.Span;
import io.opentelemetry.instrumentation.annotations.SpanAttribute;
import io.opentelemetry.instrumentation.annotations.WithSpan;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;

@DistributedWorkflow
public class Checkout {
  @Replicated private String status = "NEW";

  public String run(String order) {
    status = order.isEmpty() ? "REJECTED" : charge(order, 100);
    return status;
  }

  @SideEffect(timeout = "1m")
  @WithSpan("charge-card")
  String charge(@SpanAttribute("order") String order, @SpanAttribute long cents) {
    Span.current().setAttribute("attempt", Workflow.attempt());
    return "PAID";
  }
}
