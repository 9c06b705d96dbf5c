package io.raftoral.workflow.internal.engine;

import io.raftoral.workflow.WorkflowContext;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Supplier;

/** A place in a workflow at which code can run. None of them may change what that code does. */
enum CodePosition {
  MAIN,
  BRANCH,
  BOUNDED_ITEM,
  RACE_WINNER,
  HANDLER,
  SAGA,
  COMPENSATION,
  SHIELDED;

  /** Runs code of the workflow "w" inside nested positions, of which the first is outermost. */
  static String runAt(
      List<CodePosition> positions, WorkflowContext context, Supplier<String> code) {
    return positions.isEmpty()
        ? code.get()
        : positions
            .getFirst()
            .run(context, () -> runAt(positions.subList(1, positions.size()), context, code));
  }

  private String run(WorkflowContext context, Supplier<String> code) {
    List<String> results = new ArrayList<>();
    return switch (this) {
      case MAIN -> code.get();
      case BRANCH -> context.all(List.<Callable<String>>of(code::get, () -> "")).getFirst();
      case BOUNDED_ITEM -> context.all(List.<Callable<String>>of(() -> "", code::get), 1).getLast();
      case RACE_WINNER ->
          context.race(
              List.<Callable<String>>of(() -> context.receive("never", String.class), code::get));
      case HANDLER -> {
        String signal = "run-" + context.randomUuid();
        context.onSignal(signal, String.class, _ -> results.add(code.get()));
        context.signal("w", signal, "");
        context.await(() -> !results.isEmpty());
        yield results.getFirst();
      }
      case SAGA -> context.saga(_ -> code.get());
      case COMPENSATION -> {
        try {
          yield context.<String, RuntimeException>saga(saga -> {
            saga.compensateWith(() -> results.add(code.get()));
            throw new UnsupportedOperationException("out of stock");
          });
        } catch (UnsupportedOperationException _) {
          yield results.getFirst();
        }
      }
      case SHIELDED ->
          context.shielded(() -> {
            return code.get();
          });
    };
  }
}
