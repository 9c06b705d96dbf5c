package io.raftoral.spring.boot.manual;

import io.raftoral.spring.boot.TaskHandler;
import io.raftoral.workflow.EffectContext;
import org.springframework.stereotype.Component;

/** The examples of docs/workers.md that need Spring. */
interface WorkersPage {
  record Order(String id) {}

  record Pdf(String name) {
    static Pdf of(Order order, String key) {
      return new Pdf(order.id() + "-" + key);
    }
  }

  @Component
  class Renderer {
    @TaskHandler("render")
    Pdf render(Order order, EffectContext effect) {
      return Pdf.of(order, effect.operationKey());
    }
  }
}
