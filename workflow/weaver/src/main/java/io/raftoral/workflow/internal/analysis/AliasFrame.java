package io.raftoral.workflow.internal.analysis;

import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.constant.MethodTypeDesc;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;

/** The state of a {@link MethodTrace} at one instruction. A long or double takes two slots. */
final class AliasFrame {
  private final List<Aliases> stack = new ArrayList<>();
  final Map<Integer, Aliases> locals = new HashMap<>();

  /** The number of locks that are held, including those of callers. */
  int locks;

  /** The locks that are held on every path, in the order of acquisition. Only in exact traces. */
  final List<StateEvent.Target> heldLocks = new ArrayList<>();

  /** Whether the current handler may have changed the run's state. */
  boolean hasAssigned;

  /** The mutations of replicated values that no assignment has recorded on some path. */
  final Set<StateEvent> unrecorded = new HashSet<>();

  AliasFrame copy() {
    AliasFrame copy = withEmptyStack();
    copy.stack.addAll(stack);
    return copy;
  }

  AliasFrame withEmptyStack() {
    AliasFrame copy = new AliasFrame();
    copy.merge(this);
    copy.heldLocks.addAll(heldLocks);
    return copy;
  }

  /** Adds what is known on another path to the same instruction. Returns this frame. */
  AliasFrame merge(AliasFrame other) {
    for (int i = 0; i < Math.min(stack.size(), other.stack.size()); i++) {
      stack.set(i, stack.get(i).or(other.stack.get(i)));
    }
    other.locals.forEach((slot, value) -> locals.merge(slot, value, Aliases::or));
    locks = Math.max(locks, other.locks);
    heldLocks.retainAll(other.heldLocks);
    hasAssigned |= other.hasAssigned;
    unrecorded.addAll(other.unrecorded);
    return this;
  }

  void push(Aliases value) {
    stack.add(value);
  }

  void push(TypeKind kind, Aliases value) {
    for (int i = 0; i < kind.slotSize(); i++) {
      push(kind == TypeKind.REFERENCE ? value : value.loads());
    }
  }

  Aliases pop() {
    return stack.isEmpty() ? Aliases.NONE : stack.removeLast();
  }

  Aliases pop(TypeKind kind) {
    return Aliases.union(take(kind.slotSize()));
  }

  List<Aliases> popArguments(MethodTypeDesc type) {
    List<Aliases> arguments = new ArrayList<>();
    type.parameterList().reversed().forEach(each -> arguments.addFirst(pop(TypeKind.from(each))));
    return arguments;
  }

  /** Adds aliases to every value that may be the same object as {@code value}. */
  void addToSame(Aliases value, Aliases more) {
    Set<Aliases.Alias> parts = value.parts().all();
    UnaryOperator<Aliases> extend =
        each -> Collections.disjoint(each.all(), parts) ? each : each.or(more);
    stack.replaceAll(extend);
    locals.replaceAll((_, each) -> extend.apply(each));
  }

  /** Executes a stack manipulation instruction. */
  void shuffle(Opcode opcode) {
    switch (opcode) {
      case POP -> take(1);
      case POP2 -> take(2);
      case DUP -> duplicate(1, 0);
      case DUP_X1 -> duplicate(1, 1);
      case DUP_X2 -> duplicate(1, 2);
      case DUP2 -> duplicate(2, 0);
      case DUP2_X1 -> duplicate(2, 1);
      case DUP2_X2 -> duplicate(2, 2);
      default -> stack.addAll(take(2).reversed());
    }
  }

  private void duplicate(int size, int below) {
    List<Aliases> top = take(size);
    List<Aliases> under = take(below);
    stack.addAll(top);
    stack.addAll(under);
    stack.addAll(top);
  }

  private List<Aliases> take(int slots) {
    List<Aliases> taken = new ArrayList<>();
    for (int i = 0; i < slots; i++) {
      taken.addFirst(pop());
    }
    return taken;
  }
}
