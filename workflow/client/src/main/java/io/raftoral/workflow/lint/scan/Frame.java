package io.raftoral.workflow.lint.scan;

import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

/** The abstract operand stack and local variables at one instruction. */
final class Frame {
  /** Added to an origin to denote an element of that collection. */
  private static final int INSIDE = 1 << 20;

  private final List<Value> stack = new ArrayList<>();
  private final List<Value> locals = new ArrayList<>();

  /** The local variables from which the values on the stack were loaded, or -1. */
  private final List<Integer> origins = new ArrayList<>();

  /** For each local variable, the first variable that refers to the same object. */
  private final List<Integer> firsts = new ArrayList<>();

  /** Returns the origin of a collection's elements, or -1. */
  static int inside(int origin) {
    return origin < 0 || origin >= INSIDE ? -1 : origin + INSIDE;
  }

  /** Returns the origin of an element's collection, or -1. */
  static int around(int origin) {
    return origin < INSIDE ? -1 : origin - INSIDE;
  }

  Frame copy() {
    Frame copy = new Frame();
    copy.firsts.addAll(firsts);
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
    handler.firsts.addAll(firsts);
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
      firsts.add(locals.size());
      locals.add(Value.ANY);
    }
    locals.set(slot, value);
  }

  /** Stores the top of the stack, as {@code value}. */
  void store(int slot, Value value) {
    int first = first(origin(0));
    pop();
    local(slot, value);
    firsts.replaceAll(each -> each == slot ? -1 : each);
    for (int i = 0; i < firsts.size(); i++) {
      firsts.set(i, firsts.get(i) < 0 ? i : firsts.get(i));
    }
    firsts.set(slot, first < 0 || first == slot ? slot : first);
  }

  /** Returns the representative of all variables that alias this one. */
  int first(int slot) {
    return slot < 0 || slot >= firsts.size() ? slot : firsts.get(slot);
  }

  /** Updates the abstract value of a variable and its aliases. */
  void change(int slot, UnaryOperator<Value> change) {
    if (slot < 0) {
      return;
    }
    if (slot < INSIDE) {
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
    for (int i = 0; i < firsts.size(); i++) {
      if (first(i) != other.first(i)) {
        firsts.set(i, i);
      }
    }
    return isNewLocal || isNewStack;
  }

  private static boolean join(List<Value> here, List<Value> there) {
    boolean isChanged = false;
    for (int i = 0; i < Math.min(here.size(), there.size()); i++) {
      Value before = here.get(i);
      Value after = before.join(there.get(i));
      isChanged |= !after.equals(before);
      here.set(i, after);
    }
    return isChanged;
  }

  /** The stack instructions, JVMS 6.5: a wide value counts as two. */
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
    for (int left = size; left > 0; ) {
      Value value = pop();
      taken.addFirst(value);
      left -= value.wide() ? 2 : 1;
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
