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
 * Counts what other beans ask of models within a side effect, such as a tool with a model of its own. Their models are the application's,
 * which no workflow has taken; but each of Spring AI's tells the application's {@link ObservationRegistry} of its calls.
 */
final class ForeignCalls implements ObservationHandler<Observation.Context> {
  /** How many observations may lie between a client's and its model's: one for each advisor. */
  private static final int MAX_PARENTS = 256;

  /** Asked late: a post-processor is made before other beans. */
  private final Supplier<ModelCalls> calls;

  /** The calls that are under way. */
  private final Set<Counting> open = ConcurrentHashMap.newKeySet();

  /** A call that is counted once, by whoever sees its answer first. */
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

  /** Adds it to each registry. As a bean it would be added by the actuator alone, and to its own registry alone. */
  record InRegistries(ForeignCalls handler) implements BeanPostProcessor {
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
      if (bean instanceof ObservationRegistry registry && !registry.equals(ObservationRegistry.NOOP)) {
        registry.observationConfig().observationHandler(handler);
      }
      return bean;
    }
  }

  @Override
  public boolean supportsContext(Observation.Context context) {
    return context instanceof ChatModelObservationContext || context instanceof ChatClientObservationContext;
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

  /** Advisors take a stream to other threads, where the client's observation alone tells whose it is. */
  private static @Nullable EffectContext effect(Observation.Context context) {
    if (Workflow.isEffect()) {
      return Workflow.effect();
    }
    ObservationView parent = context.getParentObservation();
    for (int i = 0; i < MAX_PARENTS && parent != null; i++, parent = parent.getContextView().getParentObservation()) {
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

  /** A stream's observation stops after its subscriber has the answer: by then the side effect may be over, and its counts recorded. */
  WorkflowInterceptor endOfEffects() {
    return new WorkflowInterceptor() {
      @Override
      public <T extends @Nullable Object> T effect(EffectContext effect, Callable<T> attempt) throws Exception {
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
