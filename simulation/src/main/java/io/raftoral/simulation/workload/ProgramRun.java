package io.raftoral.simulation.workload;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.ContinueOptions;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.ReplicatedList;
import io.raftoral.workflow.ReplicatedMap;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;

/** The workflow code that executes a {@link Program}. Each branch has its own instance. */
final class ProgramRun {
  /**
   * The parent close policies, indexed by the last letter of the {@linkplain Program#childId child
   * ID}.
   */
  private static final List<ParentClosePolicy> ON_CLOSE =
      List.of(
          ParentClosePolicy.TERMINATE, ParentClosePolicy.REQUEST_CANCEL, ParentClosePolicy.ABANDON);

  private final WorkflowContext context;
  private final Program.Outside outside;
  private final int version;

  /** The branch's fork path, which makes its variable names and child IDs unique. */
  private final String path;

  private final ReplicatedList<Long> list;
  private final ReplicatedMap<String, Long> map;

  private long seen;
  private long updates;

  /** The number of started operations, for unique names. */
  private int step;

  private ProgramRun(
      WorkflowContext context, Program.Outside outside, int version, String path, long seen) {
    this.context = context;
    this.outside = outside;
    this.version = version;
    this.path = path;
    this.seen = seen;
    list = new ReplicatedList<>("list" + path);
    map = new ReplicatedMap<>("map" + path);
  }

  static Long main(WorkflowContext context, String program, int version, Program.Outside outside) {
    ProgramRun run = new ProgramRun(context, outside, version, "", Program.initialHash(version));
    if (!context.workflowType().equals(Program.TYPE) || context.workflowVersion() != version) {
      throw new IllegalStateException(
          "code of version " + version + " runs for " + context.workflowVersion());
    }
    outside.begins(context.workflowId(), context.headers());
    if (program.startsWith(TaskProgram.PREFIX)) {
      return TaskProgram.run(context, program);
    }
    if (program.startsWith(FamilyWorkload.PROGRAM)) {
      return FamilyWorkload.run(context, Program.type(version, outside), program);
    }
    if (program.startsWith(CompletionWorkload.PROGRAM)) {
      return CompletionWorkload.run(context, program);
    }
    if (program.startsWith(InteractionWorkload.PROGRAM)) {
      return InteractionWorkload.run(context, program);
    }
    ReplicatedVar<Long> updated = context.replicated("updated", Long.class, 0L);
    context.onSignal(
        Program.NOTE,
        Long.class,
        (Long value) -> {
          run.see(value);
          updated.set(run.seen);
        });
    context.onUpdate(
        Program.UPDATE,
        Long.class,
        Long.class,
        (Long value) -> {
          if (Program.refuses(value)) {
            throw new Program.Declined();
          }
        },
        (Long value) -> {
          run.updates++;
          run.see(value);
          updated.set(run.seen);
          return run.seen;
        });
    return run.run(program);
  }

  private void see(Object value) {
    seen = Program.see(seen, "" + value);
  }

  private Long run(String program) {
    ReplicatedVar<Long> variable = context.replicated("seen" + path, Long.class, 0L);
    for (int i = 0; i < program.length(); i++) {
      step++;
      switch (program.charAt(i)) {
        case 'a' -> {
          variable.set(seen);
          context.logger().trace("has seen {}", seen);
        }
        case 'U' -> see(variable.update(before -> before ^ seen));
        case 'L' -> list.add(seen);
        case 'M' -> map.put("" + i, seen);
        case 'g' -> see(context.random().nextLong());
        case 'j' -> {
          // The reference knows the length only after an entry of this branch.
          context.now();
          see(context.journalLength());
        }
        case 'c' -> see(context.compute("fresh", Long.class, outside::fresh));
        case 'n' -> {
          see(context.now());
          if (context.dueTime().isPresent() && !context.workflowId().contains("@")) {
            throw new AssertionError(context.workflowId() + " is due at " + context.dueTime());
          }
        }
        case 'u' -> see(context.randomUuid());
        case 't' -> context.sleep(Program.shortSleep(i));
        case 'T' -> context.sleep(Program.LONG_SLEEP);
        case 'k' -> context.commit();
        case 'l' -> see(outcome(limited("again", false).withNoOp(outside::takenOver)));
        case 'e' ->
            see(
                outcome(
                    effect(Program.WITH_TOTAL_TIMEOUT, true)
                        .withRetry(Program.RETRY)
                        .withTotalTimeout(Program.TOTAL_TIMEOUT)));
        case 'h' ->
            see(
                outcome(
                    effect(Program.IN_STEPS, true)
                        .withRetry(Program.RETRY)
                        .withHeartbeatTimeout(Program.SILENCE)));
        case 'm' -> see(outcome(limited("once", false).withDelivery(Delivery.AT_MOST_ONCE)));
        case 'r' -> see(outcome(limited("again", true).withRetry(Program.RETRY)));
        case 'R' ->
            see(
                outcome(
                    limited("once", true)
                        .withDelivery(Delivery.AT_MOST_ONCE)
                        .withRetry(Program.RETRY_NOT_EXECUTED)));
        case 'V' ->
            see(
                outcome(
                    limited("once", true)
                        .withDelivery(Delivery.AT_MOST_ONCE)
                        .withRetry(Program.RETRY_NOT_EXECUTED)
                        .withVerify(outside::verify)));
        case 'x' ->
            see(
                outcome(
                    effect(Program.TIMED, false)
                        .withTimeout(Program.TIMEOUT)
                        .withRetry(RetryPolicy.NONE)));
        case 's' ->
            see(
                context
                    .receive(Program.SIGNAL, Long.class, Program.WAIT_TIMEOUT)
                    .map(String::valueOf)
                    .orElse(Program.NOTHING));
        case 'S' -> see(context.receive(Program.SIGNAL, Long.class));
        case 'p' ->
            see(
                context
                    .poll(Program.SIGNAL, Long.class)
                    .map(String::valueOf)
                    .orElse(Program.NOTHING));
        case 'w' -> {
          long known = updates;
          see(context.await(() -> updates > known, Program.WAIT_TIMEOUT));
        }
        case 'W' -> {
          long known = updates;
          context.await(() -> updates > known);
        }
        case 'q' -> see(context.changed("once" + path + step));
        case 'v' -> see(context.version("change" + path + step, Program.CODE_VERSION));
        case '!' -> throw new Program.Declined();
        case '~' -> {
          String rest = program.substring(i + 1);
          return step % 2 == 0
              ? context.continueAsNew(rest)
              : context.continueAsNew(rest, ContinueOptions.DEFAULT);
        }
        default -> i = block(program, i);
      }
    }
    return seen;
  }

  /** Executes a bracketed block, and returns the index of its end. */
  private int block(String program, int open) {
    Program.Block block = Program.Block.at(program, open);
    switch (program.charAt(open)) {
      case '(' -> forkJoin(branches(block)).forEach(this::see);
      case '<' -> see(context.race(branches(block)));
      case '{' -> see(context.any(branches(block)));
      case '[' -> sagaStep(block.parts().getFirst());
      case '+' -> {
        ChildWorkflow<Long> child = child(block.parts().getFirst());
        see(result(step % 2 == 0 ? child : context.child(child.id(), Long.class)));
      }
      case '*' -> see(child(block.parts().getFirst()).id());
      default -> throw new IllegalArgumentException("no such operation: " + program.charAt(open));
    }
    return block.end();
  }

  private List<Long> forkJoin(List<Callable<Long>> branches) {
    return switch (step % 4) {
      case 1 -> context.all(branches, Callable::call);
      case 3 -> context.all(branches, 2, Callable::call);
      default -> context.all(branches);
    };
  }

  private List<Callable<Long>> branches(Program.Block block) {
    List<Callable<Long>> branches = new ArrayList<>();
    for (String part : block.parts()) {
      String own = path + step + "." + branches.size() + ".";
      long seenAtFork = seen;
      branches.add(() -> new ProgramRun(context, outside, version, own, seenAtFork).run(part));
    }
    return branches;
  }

  private void sagaStep(String steps) {
    try {
      context.saga(saga -> {
        saga.compensateWith(this::compensate);
        return run(steps);
      });
    } catch (Program.Declined declined) {
      see(Program.FAILED);
    }
  }

  /** A compensation must behave the same with and without a shield of its own. */
  private void compensate() {
    Effect<Long> undo = limited(Program.UNDO, false);
    see(step % 2 == 0 ? outcome(undo) : context.shielded(() -> outcome(undo)));
  }

  private ChildWorkflow<Long> child(String program) {
    WorkflowType<String, Long> type = Program.type(version, outside);
    String id = Program.childId(context.workflowId(), path, step);
    if (QueuedWork.isQueued(id)) {
      return context.startChild(type, id, program, ON_CLOSE.get(step % 3), QueuedWork.ofChild(id));
    }
    return context.startChild(type, id, program, ON_CLOSE.get(step % 3));
  }

  private static String result(ChildWorkflow<Long> child) {
    try {
      return "" + child.result();
    } catch (WorkflowFailedException failed) {
      return Program.FAILED;
    }
  }

  /** Returns an effect that never times out. A cancellation interrupts every third one. */
  private Effect<Long> limited(String name, boolean mayFail) {
    Effect<Long> effect = effect(name, mayFail).withTimeout(Program.LONG_TIMEOUT);
    return switch (step % 3) {
      case 0 -> effect.withFinishOnCancel(false);
      case 1 -> effect.withFinishOnCancel();
      default -> effect;
    };
  }

  private Effect<Long> effect(String name, boolean mayFail) {
    long shown = seen;
    Effect<Long> effect =
        context.sideEffect(
            name, Long.class, call -> outside.call(call, name.equals("once"), mayFail, shown));
    if (QueuedWork.isQueued(context.workflowId())) {
      effect = effect.withLimit(QueuedWork.ofEffect(context.workflowId(), name));
    }
    return step % 2 == 0 ? effect : effect.withRecordedInput(shown);
  }

  private String outcome(Effect<Long> effect) {
    try {
      return "" + effect.call();
    } catch (OutcomeUnknownException | SideEffectFailedException thrown) {
      return context.isStepFailure(thrown) ? Program.FAILED : Program.UNKNOWN;
    }
  }
}
