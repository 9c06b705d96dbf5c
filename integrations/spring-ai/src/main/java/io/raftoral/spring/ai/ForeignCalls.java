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
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.weave.RunOfFormat;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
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
  /**
   * The maximum number of parent observations to search. Each advisor adds one between the chat
   * client's observation and the model's.
   */
  private static final int MAX_PARENTS = 256;

  /** Resolved lazily, because post-processors are created before other beans. */
  private final Supplier<ModelCalls> calls;

  private final Set<TrackedCall> callsInFlight = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean hasWarned = new AtomicBoolean();

  /** A call that is counted once, by the first callback that sees its response. */
  private static final class TrackedCall {
    private final EffectContext effect;
    private final ChatModelObservationContext call;
    private final Consumer<ModelAnswer> usageRecorder;
    private final ReentrantLock lock = new ReentrantLock();
    private boolean isCounted;

    TrackedCall(
        EffectContext effect,
        ChatModelObservationContext call,
        Consumer<ModelAnswer> usageRecorder) {
      this.effect = effect;
      this.call = call;
      this.usageRecorder = usageRecorder;
    }

    void count() {
      lock.lock();
      try {
        ChatResponse response = call.getResponse();
        if (!isCounted && response != null) {
          isCounted = true;
          usageRecorder.accept(RecordedResponses.write(response, call.getRequest()));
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
    if (context instanceof ChatModelObservationContext && ModelCalls.areRecorded()) {
      // The wording is fixed: workflow code may store this message, and replays must reproduce it.
      String problem =
          "workflow \""
              + Workflow.id()
              + "\" makes a model call that is not durable, so every node and every replay would repeat it. Call a model from a map, a list or another bean in a @SideEffect method, or wrap it with DurableChat.model";
      if (Workflow.context() instanceof RunOfFormat run
          && run.has(RecordedRule.REJECTED_UNRECORDED_MODELS)) {
        throw new IllegalStateException(problem);
      }
      if (!hasWarned.getAndSet(true)) {
        LoggerFactory.getLogger(ForeignCalls.class).warn(problem);
      }
    }
    EffectContext effect = ModelCalls.areCountedByCaller() ? null : effect(context);
    if (effect == null) {
      return;
    }
    if (context instanceof ChatModelObservationContext call) {
      TrackedCall trackedCall = new TrackedCall(effect, call, calls.get().askIn(effect));
      context.put(TrackedCall.class, trackedCall);
      callsInFlight.add(trackedCall);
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
    TrackedCall trackedCall = context.get(TrackedCall.class);
    if (trackedCall != null) {
      trackedCall.count();
      callsInFlight.remove(trackedCall);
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
          List<TrackedCall> callsOfEffect =
              callsInFlight.stream().filter(each -> each.effect.equals(effect)).toList();
          callsOfEffect.forEach(TrackedCall::count);
          callsOfEffect.forEach(callsInFlight::remove);
        }
      }
    };
  }
}
