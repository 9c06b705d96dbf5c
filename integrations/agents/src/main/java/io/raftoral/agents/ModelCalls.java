package io.raftoral.agents;

import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.internal.base.LibraryStep;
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
 * Runs model calls as side effects of a workflow, with durable retries, timeouts and budgets. Each
 * response is recorded, and a recorded response is not requested again after a node failure. A call
 * that is in flight when its node fails is repeated, which is safe because a model call changes
 * nothing. A failed call is retried after a durable backoff, or after the delay that the provider
 * requests.
 *
 * <p>The timeout also applies to storing a memory's large media, and to listing the tools of a
 * LangChain4j tool provider.
 *
 * @param retry the number of attempts, and the backoff to use if the provider requests no delay
 * @param timeout the timeout of one attempt
 * @param budgets the prices of model calls and the budgets that limit them
 * @param listener receives each response once, with its cost, on the node that made the call;
 *     intended for metrics
 * @param media stores content that is too large for the journal
 */
public record ModelCalls(
    RetryPolicy retry,
    Duration timeout,
    Budgets budgets,
    Consumer<ModelAnswer> listener,
    LargeMedia media) {
  /** The name of the side effect that calls a model. */
  public static final String EFFECT = "model";

  /**
   * The default settings: 12 attempts with about 20 minutes of backoff in total, and a timeout of
   * 10 minutes per attempt.
   */
  public static final ModelCalls DEFAULT =
      new ModelCalls(
          new RetryPolicy(
              12, Duration.ofSeconds(1), Duration.ofMinutes(5), List.of(), List.of(), 0.2),
          Duration.ofMinutes(10));

  private static final Logger LOG = LoggerFactory.getLogger(ModelCalls.class);

  /** Set during a model call whose usage the caller counts. */
  private static final ThreadLocal<Boolean> COUNTED = new ThreadLocal<>();

  /**
   * Creates the settings, adding the failures that a retry cannot fix to the retry policy's
   * non-retryable exceptions.
   */
  public ModelCalls {
    List<String> permanentFailures =
        List.of(
            ModelRefusedException.class.getName(),
            BudgetExceededException.class.getName(),
            MediaException.class.getName());
    retry =
        new RetryPolicy(
            retry.maxAttempts(),
            retry.initialBackoff(),
            retry.maxBackoff(),
            Stream.concat(retry.nonRetryable().stream(), permanentFailures.stream())
                .distinct()
                .toList(),
            retry.notExecuted(),
            retry.jitter());
  }

  /** Creates settings without budgets, a listener or a media store. */
  public ModelCalls(RetryPolicy retry, Duration timeout) {
    this(retry, timeout, Budgets.NONE, ignored -> {}, LargeMedia.NONE);
  }

  /** Returns a copy with the given prices and budgets. */
  public ModelCalls withBudgets(Budgets changed) {
    return new ModelCalls(retry, timeout, changed, listener, media);
  }

  /** Returns a copy that passes each response to the given listener. */
  public ModelCalls withListener(Consumer<ModelAnswer> changed) {
    return new ModelCalls(retry, timeout, budgets, changed, media);
  }

  /** Returns a copy that moves content that is too large for the journal to the given store. */
  public ModelCalls withMedia(MediaStore store) {
    return new ModelCalls(retry, timeout, budgets, listener, LargeMedia.in(store));
  }

  /**
   * Returns a copy with the given media store, for nodes whose {@code NodeBuilder.maxPayloadBytes}
   * is not the default.
   */
  public ModelCalls withMedia(MediaStore store, int maxPayloadBytes) {
    return new ModelCalls(retry, timeout, budgets, listener, LargeMedia.in(store, maxPayloadBytes));
  }

  /**
   * Returns the given messages with their large content replaced by media references. Call it in
   * workflow code. If there is any large content, a side effect stores it.
   */
  public <T> T keep(T messages, LargeMedia.Places<T> places) {
    return media.moveToStore(messages, places, retry, timeout);
  }

  /**
   * Returns whether a model call on the current thread is recorded individually. This is true in
   * workflow code, but not inside a side effect, which is recorded as a whole.
   */
  public static boolean areRecorded() {
    return Workflow.isRunning() && !Workflow.isEffect();
  }

  /**
   * Returns whether the current thread is running a side effect other than a recorded model call.
   * Model calls made there do not get individual durable retries.
   */
  public static boolean areRepeatedByCaller() {
    return Workflow.isEffect() && !Workflow.effect().effect().equals(EFFECT);
  }

  /**
   * Runs a model call whose usage the caller counts, so that other observers on this thread do not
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

  /** Returns whether the current thread is inside {@link #countedByCaller}. */
  public static boolean areCountedByCaller() {
    return COUNTED.get() != null;
  }

  /** A model call that streams its response. */
  @FunctionalInterface
  public interface StreamedCall {
    /**
     * Calls the model on the node that executes the workflow.
     *
     * @param said receives each chunk of text as it is generated; it may be called from any thread
     * @return the complete response
     */
    ModelAnswer call(Consumer<String> said) throws Exception;
  }

  /**
   * Calls the model without streaming, or returns its recorded response from the journal. See
   * {@link #askAloud}.
   */
  public ModelAnswer ask(List<ModelInput> news, Callable<ModelAnswer> call) {
    return askAloud(news, said -> call.call());
  }

  /**
   * Calls the model with streaming, or returns its recorded response from the journal. Clients can
   * follow the response with {@link AnswerStream} while it is generated.
   *
   * @param news the messages added since the model's last response, which are recorded for display
   *     to operators
   * @param call performs the call on the node that executes the workflow
   * @throws SideEffectFailedException if the last attempt failed, or a budget is exhausted
   * @throws MediaException if the response is too large to record, or the request refers to content
   *     that is missing from the media store
   */
  public ModelAnswer askAloud(List<ModelInput> news, StreamedCall call) {
    try {
      return Workflow.context()
          .<ModelAnswer>sideEffect(
              EFFECT,
              ModelAnswer.class,
              (EffectBody<ModelAnswer> & LibraryStep.Harmless)
                  attempt -> attempt(attempt, () -> call.call(new LiveAnswer(attempt.progress()))))
          .withRetry(retry)
          .withTimeout(timeout)
          .withRecordedInput(ModelInput.truncateToFit(news))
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
      answer = chargeAndNotify(effect, call.call());
    } catch (UnusableAnswerException unusable) {
      if (unusable.answer().tokens().reported()) {
        chargeAndNotify(effect, unusable.answer());
      }
      throw unusable.retryable() ? unusable : new ModelRefusedException(unusable);
    } catch (Exception failed) {
      throw ProviderFailure.of(failed).toEngineException(failed);
    }
    return media.fitToJournal(
        "the response of model " + answer.model() + " to workflow " + effect.workflowId(),
        answer,
        ModelAnswer::change);
  }

  private ModelAnswer chargeAndNotify(EffectContext effect, ModelAnswer answer) {
    ModelAnswer pricedAnswer = budgets.charge(effect, answer);
    try {
      listener.accept(pricedAnswer);
    } catch (RuntimeException failed) {
      LOG.warn("a response of model {} was not counted", answer.model(), failed);
    }
    return pricedAnswer;
  }

  /**
   * Checks the budgets for a model call inside an application's side effect, and returns a callback
   * that counts the call's usage. The response is not recorded individually, because the side
   * effect is recorded as a whole.
   *
   * @param effect the side effect that makes the call
   * @return a callback that must be given the response, on any thread
   * @throws BudgetExceededException if the run or its tenant has exhausted its budget
   */
  public Consumer<ModelAnswer> askIn(EffectContext effect) {
    budgets.check(effect);
    return answer -> chargeAndNotify(effect, answer);
  }
}
