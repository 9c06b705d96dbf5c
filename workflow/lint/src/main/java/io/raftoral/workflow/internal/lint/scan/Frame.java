package io.raftoral.workflow.internal.lint.scan;

import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * The abstract operand stack and local variables at one instruction of a {@link MethodScan}. A
 * value's <em>origin</em> is the slot of the local variable that it was loaded from, a number below
 * -1 for a field, or -1 if it is unknown.
 */
final class Frame {
  /** Added to an origin to denote an element of that collection. */
  private static final int ELEMENT_OFFSET = 1 << 20;

  private final List<Value> stack = new ArrayList<>();
  private final List<Value> locals = new ArrayList<>();

  /** The local variables from which the values on the stack were loaded, or -1. */
  private final List<Integer> origins = new ArrayList<>();

  /** For each local variable, the first variable that refers to the same object. */
  private final List<Integer> representatives = new ArrayList<>();

  /** Returns the origin of a collection's elements, or -1. */
  static int elementOrigin(int origin) {
    return origin < 0 || origin >= ELEMENT_OFFSET ? -1 : origin + ELEMENT_OFFSET;
  }

  /** Returns the origin of an element's collection, or -1. */
  static int collectionOrigin(int origin) {
    return origin < ELEMENT_OFFSET ? -1 : origin - ELEMENT_OFFSET;
  }

  Frame copy() {
    Frame copy = new Frame();
    copy.representatives.addAll(representatives);
    copy.stack.addAll(stack);
    copy.locals.addAll(locals);
    copy.origins.addAll(origins);
    return copy;
  }

  /**
   * Returns the frame at the start of an exception handler: the same locals, and one stack value.
   */
  Frame handler() {
    Frame handler = new Frame();
    handler.representatives.addAll(representatives);
    handler.locals.addAll(locals);
    handler.push(Value.ANY);
    return handler;
  }

  void push(Value value) {
    push(value, -1);
  }

  void push(Value value, int origin) {
    stack.add(value);
    origins.add(origin);
  }

  Value pop() {
    if (stack.isEmpty()) {
      return Value.ANY;
    }
    origins.removeLast();
    return stack.removeLast();
  }

  void pop(int count) {
    for (int i = 0; i < count; i++) {
      pop();
    }
  }

  Value peek() {
    return stack.isEmpty() ? Value.ANY : stack.getLast();
  }

  /** The variable from which the value {@code depth} below the top was loaded, or -1. */
  int origin(int depth) {
    int at = origins.size() - 1 - depth;
    return at < 0 || depth < 0 ? -1 : origins.get(at);
  }

  Value local(int slot) {
    return slot < locals.size() ? locals.get(slot) : Value.ANY;
  }

  void local(int slot, Value value) {
    while (locals.size() <= slot) {
      representatives.add(locals.size());
      locals.add(Value.ANY);
    }
    locals.set(slot, value);
  }

  /** Stores the top of the stack, as {@code value}. */
  void store(int slot, Value value) {
    int first = first(origin(0));
    pop();
    local(slot, value);
    representatives.replaceAll(each -> each == slot ? -1 : each);
    for (int i = 0; i < representatives.size(); i++) {
      representatives.set(i, representatives.get(i) < 0 ? i : representatives.get(i));
    }
    representatives.set(slot, first < 0 || first == slot ? slot : first);
  }

  /** Returns the representative of all variables that alias this one. */
  int first(int slot) {
    return slot < 0 || slot >= representatives.size() ? slot : representatives.get(slot);
  }

  /** Updates the abstract value of a variable and its aliases. */
  void change(int slot, UnaryOperator<Value> change) {
    if (slot < 0) {
      return;
    }
    if (slot < ELEMENT_OFFSET) {
      local(slot, change.apply(local(slot)));
    }
    for (int i = 0; i < locals.size(); i++) {
      if (i != slot && first(i) == first(slot)) {
        locals.set(i, change.apply(locals.get(i)));
      }
    }
  }

  /** Merges the frame of another control flow path, and returns whether anything changed. */
  boolean join(Frame other) {
    boolean isNewLocal = join(locals, other.locals);
    boolean isNewStack = join(stack, other.stack);
    for (int i = 0; i < representatives.size(); i++) {
      if (first(i) != other.first(i)) {
        representatives.set(i, i);
      }
    }
    return isNewLocal || isNewStack;
  }

  private static boolean join(List<Value> values, List<Value> otherValues) {
    boolean isChanged = false;
    for (int i = 0; i < Math.min(values.size(), otherValues.size()); i++) {
      Value before = values.get(i);
      Value after = before.join(otherValues.get(i));
      isChanged |= !after.equals(before);
      values.set(i, after);
    }
    return isChanged;
  }

  /**
   * Copies the top {@code size} slots beneath the next {@code below} slots, as the JVM's {@code
   * dup} instructions do. A long or double takes two slots.
   */
  void dup(int size, int below) {
    List<Value> moved = take(size);
    List<Value> under = take(below);
    moved.forEach(this::push);
    under.forEach(this::push);
    moved.forEach(this::push);
  }

  /** Duplicates two slots. For an array and an index, it preserves the array's origin. */
  void dup2() {
    if (peek().wide()) {
      dup(2, 0);
      return;
    }
    int topOrigin = origin(0);
    int nextOrigin = origin(1);
    Value top = pop();
    Value next = pop();
    for (int i = 0; i < 2; i++) {
      push(next, nextOrigin);
      push(top, topOrigin);
    }
  }

  void swap() {
    int topOrigin = origin(0);
    int nextOrigin = origin(1);
    Value top = pop();
    Value next = pop();
    push(top, topOrigin);
    push(next, nextOrigin);
  }

  void drop(int size) {
    take(size);
  }

  private List<Value> take(int size) {
    List<Value> taken = new ArrayList<>();
    for (int remainingSlots = size; remainingSlots > 0; ) {
      Value value = pop();
      taken.addFirst(value);
      remainingSlots -= value.wide() ? 2 : 1;
    }
    return taken;
  }

  int depth() {
    return stack.size();
  }

  boolean isEmpty() {
    return stack.isEmpty();
  }
}
