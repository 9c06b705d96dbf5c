package io.raftoral.agents;

import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.Workflow;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks models as a workflow does: each answer is recorded, so that it is asked for once, whatever
 * happens to nodes. A call that is under way when its node dies is repeated, for models change
 * nothing. One that fails is tried again after durable waits, which are as long as the provider
 * says.
 *
 * @param retry how often, and how long to wait where the provider does not say
 * @param timeout of an attempt
 * @param budgets what answers cost, and how many there may be
 * @param listener is told each answer once, with its cost, by the node that has asked; for metrics
 * @param media where that goes which is too large for a journal
 */
public record ModelCalls(
    RetryPolicy retry,
    Duration timeout,
    Budgets budgets,
    Consumer<ModelAnswer> listener,
    LargeMedia media) {
  /** The name of the side effect. */
  public static final String EFFECT = "model";

  /** Twelve attempts within some twenty minutes, of which each may take ten. */
  public static final ModelCalls DEFAULT =
      new ModelCalls(
          new RetryPolicy(
              12, Duration.ofSeconds(1), Duration.ofMinutes(5), List.of(), List.of(), 0.2),
          Duration.ofMinutes(10));

  private static final Logger LOG = LoggerFactory.getLogger(ModelCalls.class);

  /** Set while a model is asked whose answer the caller counts. */
  private static final ThreadLocal<Boolean> COUNTED = new ThreadLocal<>();

  /** Leaves alone what no repetition can mend. */
  public ModelCalls {
    List<String> hopeless =
        List.of(
            ModelRefusedException.class.getName(),
            BudgetExceededException.class.getName(),
            MediaException.class.getName());
    retry =
        new RetryPolicy(
            retry.maxAttempts(),
            retry.initialBackoff(),
            retry.maxBackoff(),
            Stream.concat(retry.nonRetryable().stream(), hopeless.stream()).distinct().toList(),
            retry.notExecuted(),
            retry.jitter());
  }

  /** Calls without budgets. */
  public ModelCalls(RetryPolicy retry, Duration timeout) {
    this(retry, timeout, Budgets.NONE, nobody -> {}, LargeMedia.NONE);
  }

  /** The same with budgets. */
  public ModelCalls withBudgets(Budgets changed) {
    return new ModelCalls(retry, timeout, changed, listener, media);
  }

  /** The same with a listener. */
  public ModelCalls withListener(Consumer<ModelAnswer> changed) {
    return new ModelCalls(retry, timeout, budgets, changed, media);
  }

  /** The same with a store for what is too large for a journal. */
  public ModelCalls withMedia(MediaStore store) {
    return new ModelCalls(retry, timeout, budgets, listener, LargeMedia.in(store));
  }

  /**
   * The same with a store, for nodes that were given another {@code NodeBuilder.maxPayloadBytes}.
   */
  public ModelCalls withMedia(MediaStore store, int maxPayloadBytes) {
    return new ModelCalls(retry, timeout, budgets, listener, LargeMedia.in(store, maxPayloadBytes));
  }

  /**
   * Messages that workflow code has, with references in place of what is large. A side effect keeps
   * that, if there is any.
   */
  public <T> T keep(T messages, LargeMedia.Places<T> places) {
    return media.kept(messages, places, retry, timeout);
  }

  /**
   * Whether a call belongs to a workflow: its own code runs on this thread, and not that of a side
   * effect, which is recorded as a whole.
   */
  public static boolean areRecorded() {
    return Workflow.isRunning() && !Workflow.isEffect();
  }

  /**
   * Whether a side effect of the application's own runs on this thread: what fails there is not
   * repeated durably, call by call.
   */
  public static boolean areRepeatedByCaller() {
    return Workflow.isEffect() && !Workflow.effect().effect().equals(EFFECT);
  }

  /**
   * Asks a model whose answer the caller counts: others who see the call on this thread do not
   * count it again.
   */
  public static <T extends @Nullable Object> T countedByCaller(Supplier<T> call) {
    if (areCountedByCaller()) {
      return call.get();
    }
    COUNTED.set(true);
    try {
      return call.get();
    } finally {
      COUNTED.remove();
    }
  }

  /** Whether this thread is within {@link #countedByCaller}. */
  public static boolean areCountedByCaller() {
    return COUNTED.get() != null;
  }

  /** Asks a model that answers bit by bit. */
  @FunctionalInterface
  public interface StreamedCall {
    /**
     * Called on the node that acts for the workflow.
     *
     * @param said takes what the model says while it says it, from any thread
     * @return the whole answer
     */
    ModelAnswer call(Consumer<String> said) throws Exception;
  }

  /** Asks the model, or takes its answer from the journal; see {@link #askAloud}. */
  public ModelAnswer ask(List<ModelInput> news, Callable<ModelAnswer> call) {
    return askAloud(news, said -> call.call());
  }

  /**
   * Asks the model, or takes its answer from the journal. What it says meanwhile can be heard by
   * {@link AnswerStream}.
   *
   * @param news what the model has not seen before, for people who look at the run
   * @param call runs on the node that acts for the workflow
   * @throws SideEffectFailedException if the last attempt has failed, or a budget is used up
   * @throws MediaException if the answer is too large to be kept, or the store lacks a medium of
   *     the request
   */
  public ModelAnswer askAloud(List<ModelInput> news, StreamedCall call) {
    try {
      return Workflow.context()
          .<ModelAnswer>sideEffect(
              EFFECT,
              ModelAnswer.class,
              attempt -> attempt(attempt, () -> call.call(new LiveAnswer(attempt.progress()))))
          .withRetry(retry)
          .withTimeout(timeout)
          .withRecordedInput(ModelInput.brief(news))
          .call();
    } catch (SideEffectFailedException | LimitExceededException failed) {
      MediaException.throwIfCauseOf(failed);
      throw failed;
    }
  }

  private ModelAnswer attempt(EffectContext effect, Callable<ModelAnswer> call) throws Exception {
    budgets.check(effect);
    ModelAnswer answer;
    try {
      answer = answered(effect, call.call());
    } catch (UnusableAnswerException unusable) {
      if (unusable.answer().tokens().reported()) {
        answered(effect, unusable.answer());
      }
      throw unusable.retryable() ? unusable : new ModelRefusedException(unusable);
    } catch (Exception failed) {
      throw ProviderFailure.of(failed).told(failed);
    }
    return media.fitted(
        "the response of model " + answer.model() + " to workflow " + effect.workflowId(),
        answer,
        ModelAnswer::change);
  }

  private ModelAnswer answered(EffectContext effect, ModelAnswer answer) {
    ModelAnswer paid = budgets.paid(effect, answer);
    try {
      listener.accept(paid);
    } catch (RuntimeException failed) {
      LOG.warn("a response of model {} was not counted", answer.model(), failed);
    }
    return paid;
  }

  /**
   * Asks a model within a side effect of the workflow's own, which is recorded as a whole: the
   * answer is not, but what it costs counts.
   *
   * @param effect which asks
   * @return takes the answer, on any thread
   * @throws BudgetExceededException if the run or its tenant has used up what it may
   */
  public Consumer<ModelAnswer> askIn(EffectContext effect) {
    budgets.check(effect);
    return answer -> answered(effect, answer);
  }
}
