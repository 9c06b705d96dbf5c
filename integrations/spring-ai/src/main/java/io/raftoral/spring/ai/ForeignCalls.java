package io.raftoral.spring.ai;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.ObservationView;
import io.raftoral.agents.ModelAnswer;
import io.raftoral.agents.ModelCalls;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowInterceptor;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.ai.chat.client.observation.ChatClientObservationContext;
import org.springframework.ai.chat.model.ChatResponse;
import org.springframework.ai.chat.observation.ChatModelObservationContext;
import org.springframework.beans.factory.config.BeanPostProcessor;

/**
 * Counts the model calls that other beans make inside a side effect, such as a tool with its own
 * model. Those models are not wrapped, so their calls are seen through the application's {@link
 * ObservationRegistry}.
 */
final class ForeignCalls implements ObservationHandler<Observation.Context> {
  /** How many observations may lie between a client's and its model's: one for each advisor. */
  private static final int MAX_PARENTS = 256;

  /** Resolved lazily, because post-processors are created before other beans. */
  private final Supplier<ModelCalls> calls;

  /** The calls in flight. */
  private final Set<Counting> open = ConcurrentHashMap.newKeySet();

  /** A call that is counted once, by the first callback that sees its response. */
  private static final class Counting {
    private final EffectContext effect;
    private final ChatModelObservationContext call;
    private final Consumer<ModelAnswer> counts;
    private final ReentrantLock lock = new ReentrantLock();
    private boolean isCounted;

    Counting(EffectContext effect, ChatModelObservationContext call, Consumer<ModelAnswer> counts) {
      this.effect = effect;
      this.call = call;
      this.counts = counts;
    }

    void count() {
      lock.lock();
      try {
        ChatResponse response = call.getResponse();
        if (!isCounted && response != null) {
          isCounted = true;
          counts.accept(RecordedResponses.write(response, call.getRequest()));
        }
      } finally {
        lock.unlock();
      }
    }
  }

  ForeignCalls(Supplier<ModelCalls> calls) {
    this.calls = calls;
  }

  /**
   * Registers the handler with every registry. Only the actuator would register a handler bean, and
   * only with its own registry.
   */
  record InRegistries(ForeignCalls handler) implements BeanPostProcessor {
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
      if (bean instanceof ObservationRegistry registry
          && !registry.equals(ObservationRegistry.NOOP)) {
        registry.observationConfig().observationHandler(handler);
      }
      return bean;
    }
  }

  @Override
  public boolean supportsContext(Observation.Context context) {
    return context instanceof ChatModelObservationContext
        || context instanceof ChatClientObservationContext;
  }

  @Override
  public void onStart(Observation.Context context) {
    EffectContext effect = ModelCalls.areCountedByCaller() ? null : effect(context);
    if (effect == null) {
      return;
    }
    if (context instanceof ChatModelObservationContext call) {
      Counting counting = new Counting(effect, call, calls.get().askIn(effect));
      context.put(Counting.class, counting);
      open.add(counting);
    } else {
      context.put(EffectContext.class, effect);
    }
  }

  /**
   * Finds the calling side effect. Advisors move streams to other threads, where only the client's
   * observation identifies it.
   */
  private static @Nullable EffectContext effect(Observation.Context context) {
    if (Workflow.isEffect()) {
      return Workflow.effect();
    }
    ObservationView parent = context.getParentObservation();
    for (int i = 0;
        i < MAX_PARENTS && parent != null;
        i++, parent = parent.getContextView().getParentObservation()) {
      EffectContext effect = parent.getContextView().get(EffectContext.class);
      if (effect != null) {
        return effect;
      }
    }
    return null;
  }

  @Override
  public void onStop(Observation.Context context) {
    Counting counting = context.get(Counting.class);
    if (counting != null) {
      counting.count();
      open.remove(counting);
    }
  }

  /**
   * Counts open calls when a side effect ends. A stream's observation may stop only after the side
   * effect's counters have been recorded.
   */
  WorkflowInterceptor endOfEffects() {
    return new WorkflowInterceptor() {
      @Override
      public <T extends @Nullable Object> T effect(EffectContext effect, Callable<T> attempt)
          throws Exception {
        try {
          return attempt.call();
        } finally {
          List<Counting> own = open.stream().filter(each -> each.effect.equals(effect)).toList();
          own.forEach(Counting::count);
          own.forEach(open::remove);
        }
      }
    };
  }
}
