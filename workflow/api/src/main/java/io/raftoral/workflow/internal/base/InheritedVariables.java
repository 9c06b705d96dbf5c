package io.raftoral.workflow.internal.base;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of the parent branches' replicated variables, taken when a branch or side effect
 * starts on its own thread. Handlers may assign the variables concurrently, at a different moment
 * on each replica.
 *
 * <p>A run without handlers needs no snapshot, and reads the variables directly.
 */
public final class InheritedVariables {
  private static final InheritedVariables NONE = new InheritedVariables(Map.of());

  private static final ScopedValue<InheritedVariables> CURRENT = ScopedValue.newInstance();

  private final Map<String, Inherited> byName;

  /**
   * A variable and its snapshot value.
   *
   * @param variable the engine's object, which distinguishes variables with the same name
   */
  public record Inherited(Object variable, @Nullable Object value) {}

  private InheritedVariables(Map<String, Inherited> byName) {
    this.byName = byName;
  }

  /** Returns the current thread's snapshot. */
  public static InheritedVariables current() {
    return CURRENT.orElse(NONE);
  }

  /** Returns a copy with another branch's variables, which shadow those of the same name. */
  public InheritedVariables with(Map<String, Inherited> variables) {
    Map<String, Inherited> all = new TreeMap<>(byName);
    all.putAll(variables);
    return new InheritedVariables(Collections.unmodifiableMap(all));
  }

  /** Runs code with this snapshot bound. */
  public void run(Runnable body) {
    if (byName.isEmpty()) {
      body.run();
    } else {
      ScopedValue.where(CURRENT, this).run(body);
    }
  }

  /** The value of a variable as this thread sees it. */
  @SuppressWarnings({
    "unchecked",
    "NullAway",
    "ReferenceEquality"
  }) // the value belongs to this variable
  public static <T extends @Nullable Object> T valueOf(Object variable, String name, T present) {
    Inherited inherited = current().byName.get(name);
    return inherited != null && inherited.variable == variable ? (T) inherited.value : present;
  }

  /**
   * The value of the variable that a field stands for, as this thread sees it.
   *
   * @param present the field's value
   */
  @SuppressWarnings({"unchecked", "NullAway"}) // what was assigned to the field
  public static <T extends @Nullable Object> T valueOf(String variable, T present) {
    Inherited inherited = current().byName.get(variable);
    return inherited == null ? present : (T) inherited.value;
  }

  /** Whether a snapshot is bound to this thread. */
  public static boolean areBound() {
    return CURRENT.isBound();
  }
}
