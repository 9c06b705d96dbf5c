package io.raftoral.simulation.workload;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.List;

/**
 * The workflow of {@link WakeupWorkload}. It waits for one event, and reports through side effects
 * what its code does afterwards.
 */
final class WaitingWorkflow {
  static final String TYPE = "waiting";
  static final String MESSAGE = "message";

  /** The side effect that follows the wait. */
  static final String RESUMED = "resumed";

  /** The slow side effect that a saga must compensate. */
  static final String CHARGED = "charged";

  /** The side effect that fails at its first attempt. */
  static final String UNRELIABLE = "unreliable";

  /** What the client does to end a wait. */
  enum Trigger {
    NONE,
    START_DELAY,
    TIMEOUT,
    SIGNAL,
    UPDATE,
    CANCEL,
    RETRY_STEP
  }

  /** The status of a finished run, and whether it has called {@link #RESUMED}. */
  enum Ending {
    RESUMES(RunStatus.COMPLETED, true),
    SKIPS(RunStatus.COMPLETED, false),
    FAILS(RunStatus.FAILED, false),
    IS_CANCELLED(RunStatus.CANCELLED, false),
    TIMES_OUT(RunStatus.TIMED_OUT, false),
    COMPENSATES(RunStatus.TIMED_OUT, true);

    final RunStatus status;
    final boolean resumes;

    Ending(RunStatus status, boolean resumes) {
      this.status = status;
      this.resumes = resumes;
    }
  }

  /** A kind of wait, with its documented endings in editions 1 and 2. */
  enum Wait {
    TIMER(Trigger.NONE, Ending.RESUMES),
    BACKOFF(Trigger.NONE, Ending.RESUMES),
    OPERATOR(Trigger.RETRY_STEP, Ending.RESUMES),
    CHILD(Trigger.NONE, Ending.RESUMES),
    START_DELAY(Trigger.START_DELAY, Ending.RESUMES),
    SIGNAL(Trigger.SIGNAL, Ending.RESUMES),
    CONDITION(Trigger.UPDATE, Ending.RESUMES),
    TIMEOUT(Trigger.TIMEOUT, Ending.TIMES_OUT),
    TIMEOUT_IN_SAGA(Trigger.TIMEOUT, Ending.COMPENSATES),
    CAUGHT_CANCELLATION(Trigger.CANCEL, Ending.RESUMES, Ending.IS_CANCELLED),
    FAILING_HANDLER(Trigger.SIGNAL, Ending.FAILS, Ending.RESUMES),
    UNFINISHED_HANDLER(Trigger.SIGNAL, Ending.SKIPS, Ending.RESUMES),
    CHILD_OF_CANCELLED_BRANCH(Trigger.NONE, Ending.RESUMES, Ending.SKIPS),
    REUSED_CHILD_ID(Trigger.NONE, Ending.RESUMES, Ending.SKIPS);

    final Trigger trigger;
    private final Ending edition1;
    private final Ending edition2;

    Wait(Trigger trigger, Ending both) {
      this(trigger, both, both);
    }

    Wait(Trigger trigger, Ending edition1, Ending edition2) {
      this.trigger = trigger;
      this.edition1 = edition1;
      this.edition2 = edition2;
    }

    Ending endingIn(int edition) {
      return edition == 2 ? edition2 : edition1;
    }
  }

  record Input(Wait kind, long waitMs) {}

  private final WorkflowContext context;
  private final EffectBody<Long> service;
  private final Duration duration;
  private boolean notified;

  private WaitingWorkflow(WorkflowContext context, EffectBody<Long> service, long waitMs) {
    this.context = context;
    this.service = service;
    duration = Duration.ofMillis(waitMs);
  }

  static WorkflowType<Input, Long> type(EffectBody<Long> service) {
    return WorkflowType.of(
        TYPE,
        1,
        Input.class,
        Long.class,
        (context, input) -> new WaitingWorkflow(context, service, input.waitMs).run(input.kind));
  }

  private Long run(Wait kind) {
    switch (kind) {
      case START_DELAY -> {}
      case TIMER -> context.sleep(duration);
      case BACKOFF ->
          context
              .sideEffect(UNRELIABLE, Long.class, service)
              .withRetry(RetryPolicy.exponential(2, duration))
              .call();
      case OPERATOR ->
          context
              .sideEffect(UNRELIABLE, Long.class, service)
              .withRetry(RetryPolicy.NONE)
              .thenWait()
              .call();
      case CHILD -> startChild(Wait.TIMER).result();
      case SIGNAL, TIMEOUT -> receive();
      case CONDITION -> {
        context.onUpdate(MESSAGE, Long.class, Boolean.class, (Long _) -> notified = true);
        context.await(() -> notified);
      }
      case TIMEOUT_IN_SAGA ->
          context.saga(
              saga -> {
                saga.compensateWith(() -> call(RESUMED));
                context
                    .sideEffect(CHARGED, Long.class, service)
                    .withTimeout(Duration.ofMinutes(1))
                    .withFinishOnCancel()
                    .call();
                return receive();
              });
      case CAUGHT_CANCELLATION -> {
        try {
          receive();
        } catch (WorkflowCancelledException _) {
          context.sleep(duration);
        }
      }
      case FAILING_HANDLER ->
          awaitHandler(
              () -> {
                throw new Program.Declined();
              });
      case UNFINISHED_HANDLER -> {
        awaitHandler(
            () -> {
              context.sleep(duration);
              call(RESUMED);
            });
        return 0L;
      }
      case CHILD_OF_CANCELLED_BRANCH -> {
        context.race(
            List.of(
                () -> startChild(Wait.SIGNAL).result(),
                () -> {
                  context.sleep(duration);
                  return 0L;
                }));
        try {
          context.signal(childId(), MESSAGE, 0L);
          context.child(childId(), Long.class).result();
        } catch (RefusedException | WorkflowFailedException _) {
          return 0L;
        }
      }
      case REUSED_CHILD_ID -> {
        startChild(Wait.TIMER).result();
        try {
          startChild(Wait.TIMER);
        } catch (RefusedException _) {
          return 0L;
        }
      }
    }
    return call(RESUMED);
  }

  /** Waits until a signal handler with this body has started. */
  private void awaitHandler(Runnable body) {
    context.onSignal(
        MESSAGE,
        Long.class,
        (Long _) -> {
          notified = true;
          body.run();
        });
    context.await(() -> notified);
  }

  private Long receive() {
    return context.receive(MESSAGE, Long.class);
  }

  private Long call(String effect) {
    return context.sideEffect(effect, Long.class, service).call();
  }

  private ChildWorkflow<Long> startChild(Wait kind) {
    return context.startChild(type(service), childId(), new Input(kind, duration.toMillis()));
  }

  private String childId() {
    return context.workflowId() + "-child";
  }
}
