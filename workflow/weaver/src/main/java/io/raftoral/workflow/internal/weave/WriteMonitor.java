package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * Detects that one attempt of a side effect assigns a workflow field or changes an argument. It
 * finds what the lint cannot see, such as a library that sets a generated ID.
 */
final class WriteMonitor {
  private static final ScopedValue<WriteMonitor> CURRENT = ScopedValue.newInstance();

  private final Parameter[] parameters;
  private final Object[] operands;
  private volatile @Nullable String changed;

  /** The operands are the receiver, if there is one, and the arguments. */
  WriteMonitor(Parameter[] parameters, Object[] operands) {
    this.parameters = parameters;
    this.operands = operands;
  }

  /** Whether the side effect or an enclosing class suppresses the corresponding lint rule. */
  static boolean isSuppressed(Method effect) {
    boolean suppressed = allowsWrites(effect);
    for (Class<?> each = Twin.original(effect.getDeclaringClass());
        each != null;
        each = each.getEnclosingClass()) {
      suppressed |= allowsWrites(each);
    }
    return suppressed;
  }

  private static boolean allowsWrites(AnnotatedElement element) {
    AllowNondeterminism allowed = element.getAnnotation(AllowNondeterminism.class);
    return allowed != null
        && (allowed.rules().length == 0 || List.of(allowed.rules()).contains("replicated"));
  }

  static void onFieldAssigned(String name) {
    if (CURRENT.isBound()) {
      CURRENT.get().changed = "field " + name;
    }
  }

  @Nullable Object observe(
      RunOfFormat run, @Nullable Journaled receiver, Callable<@Nullable Object> body)
      throws Exception {
    // An interceptor may have moved the body to a thread that cannot use the context.
    long turns = Workflow.isRunning() ? run.turnCount() : -1;
    Journaled workflow =
        turns >= 0 && run.workflowObject() instanceof Woven object ? object.raftoral$run() : null;
    long[] before = hashArguments(workflow);
    Map<String, Long> fieldsBefore =
        receiver == null || turns < 0 ? Map.of() : receiver.hashFields();
    try {
      return ScopedValue.where(CURRENT, this).call(body::call);
    } finally {
      int index = Arrays.mismatch(before, hashArguments(workflow));
      String found =
          index < 0
              ? null
              : "its argument "
                  + (parameters[index].isNamePresent() ? parameters[index].getName() : index + 1);
      if (found == null && receiver != null && !fieldsBefore.isEmpty()) {
        for (var field : receiver.hashFields().entrySet()) {
          found =
              field.getValue().equals(fieldsBefore.get(field.getKey()))
                  ? found
                  : "field " + field.getKey();
        }
      }
      // If other code of the run has executed meanwhile, it may have made the change.
      if (found != null && turns >= 0 && turns == run.turnCount()) {
        changed = found;
      }
    }
  }

  private long[] hashArguments(@Nullable Journaled workflow) {
    long[] hashes = new long[parameters.length];
    for (int i = 0; i < hashes.length; i++) {
      Object argument = operands[operands.length - parameters.length + i];
      hashes[i] = workflow == null ? MutableState.hash(argument) : workflow.hash(argument);
    }
    return hashes;
  }

  /** Names what the attempt has changed, or returns null. */
  @Nullable String changed() {
    return changed;
  }
}
