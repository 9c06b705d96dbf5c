package io.raftoral.workflow.internal.weave;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Shows the simulator the arguments of an annotated step, of which the journal has only hashes. */
public final class StepArguments {
  private static final ScopedValue<Consumer<List<@Nullable Object>>> OBSERVER =
      ScopedValue.newInstance();

  private StepArguments() {}

  /** Executes an attempt, and passes its arguments to the observer before its body starts. */
  public static <T extends @Nullable Object> T observe(
      Consumer<List<@Nullable Object>> observer, Callable<T> attempt) throws Exception {
    return ScopedValue.where(OBSERVER, observer).call(attempt::call);
  }

  static void report(@Nullable Object[] arguments, boolean hasReceiver) {
    if (OBSERVER.isBound()) {
      OBSERVER
          .get()
          .accept(Arrays.asList(arguments).subList(hasReceiver ? 1 : 0, arguments.length));
    }
  }
}
