package io.raftoral.workflow.lint.scan;

import io.raftoral.workflow.lint.scan.Value.Degree;
import io.raftoral.workflow.lint.scan.Value.Known;
import io.raftoral.workflow.lint.scan.Value.Nondeterminism;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Instruction;
import java.lang.classfile.Label;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.BranchInstruction;
import java.lang.classfile.instruction.IncrementInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LabelTarget;
import java.lang.classfile.instruction.LineNumber;
import java.lang.classfile.instruction.LoadInstruction;
import java.lang.classfile.instruction.StackInstruction;
import java.lang.classfile.instruction.StoreInstruction;
import java.lang.classfile.instruction.TypeCheckInstruction;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The loops over things without an order that a method is in. Such a loop does no harm by itself: a sum is the same in any
 * order, and so is a map that is filled. What it leaves behind may be random: the last element in a variable, a text, a list.
 *
 * <p>Values in a loop remember their {@linkplain Value#place place}: {@link #ELEMENT} if they were computed from an element,
 * {@code v3} or {@code f…} if they are what a variable or field held before, with a sign behind it for what was done to it.
 * A variable that gets its own old value back, changed by operations of one kind that commute, is the same in any order.
 *
 * <p>What such a variable holds in between is not: how many elements came before this one, or their sum. That does harm only if it is
 * stored with the element, as its number.
 */
final class UnorderedLoops {
  /** The place of a value that was computed from an element. */
  static final String ELEMENT = "element";

  /** Ends the place of what depends on how many elements came before; a collection's size has the collection's origin behind it. */
  static final String COUNT = "#";

  private final List<CodeElement> code;
  private final Deque<Loop> loops = new ArrayDeque<>();
  private final Set<String> compared = new HashSet<>();

  /** Places that hold a sum of what came before. */
  private final Set<String> running = new HashSet<>();

  private final @Nullable Nondeterminism around;
  private Map<Label, Integer> labels = Map.of();

  /**
   * A loop.
   *
   * @param end the index of the first element behind it
   * @param carried variables that it assigns and that are read in the next round, or behind it
   * @param own variables that live within one round
   * @param counters variables that it increments, and does nothing else to
   * @param emptied the origin of the collection from which it takes one element after the other; -1 if it only looks at them
   */
  private record Loop(
      int end, Nondeterminism nondeterminism, Set<Integer> carried, Set<Integer> own, Set<Integer> counters, int emptied) {}

  /**
   * Begins a method.
   *
   * @param around what it is called for each element of, or null
   */
  UnorderedLoops(List<CodeElement> code, @Nullable Nondeterminism around) {
    this.code = code;
    this.around = around;
  }

  /** Leaves the loops that end here. */
  void reach(int index) {
    while (!loops.isEmpty() && loops.getLast().end <= index) {
      loops.removeLast();
    }
  }

  /** What the code that is looked at runs for each element of, or null. */
  @Nullable Nondeterminism each() {
    return loops.isEmpty() ? around : loops.getLast().nondeterminism;
  }

  /** Whether a return leaves a loop before its end. */
  boolean isInside() {
    return !loops.isEmpty();
  }

  /** Enters the loop that javac writes after this call of {@code iterator()}; false if there is none. */
  boolean enter(int index, Nondeterminism nondeterminism) {
    int end = end(index);
    if (end <= index) {
      return false;
    }
    enter(index + 2, end, nondeterminism, -1);
    return true;
  }

  /**
   * Enters the loop that goes on until nothing is left of a collection, if this call asks for that: {@code while (!queue.isEmpty())}, or
   * {@code while ((next = queue.poll()) != null)}.
   *
   * @param origin of the collection
   */
  void empty(int index, Nondeterminism nondeterminism, int origin) {
    for (int i = index + 1; i < code.size(); i++) {
      switch (code.get(i)) {
        case LabelTarget _, LineNumber _, StackInstruction _, StoreInstruction _, TypeCheckInstruction _ -> {}
        case BranchInstruction branch when branch.opcode() == Opcode.IFNE || branch.opcode() == Opcode.IFNULL -> {
          int end = label(branch.target());
          if (end > index && isRepeated(index, end)) {
            enter(index + 1, end, nondeterminism, origin);
          }
          return;
        }
        default -> {
          return;
        }
      }
    }
  }

  /** Whether the code up to {@code end} goes back to before {@code index}. */
  private boolean isRepeated(int index, int end) {
    for (int i = end - 1; i > index; i--) {
      if (code.get(i) instanceof Instruction last) {
        return last instanceof BranchInstruction back && back.opcode() == Opcode.GOTO && label(back.target()) <= index;
      }
    }
    return false;
  }

  /** Whether a loop takes its elements out of the collection that came from there. */
  boolean isEmptied(int origin) {
    return loops.stream().anyMatch(each -> each.emptied != -1 && each.emptied == origin);
  }

  private void enter(int begin, int end, Nondeterminism nondeterminism, int emptied) {
    Set<Integer> read = new HashSet<>();
    Set<Integer> assigned = new HashSet<>();
    Set<Integer> carried = new HashSet<>();
    Set<Integer> counters = new HashSet<>();
    for (int i = begin; i < end; i++) {
      switch (code.get(i)) {
        case LoadInstruction load when !assigned.contains(load.slot()) -> read.add(load.slot());
        case IncrementInstruction count when !assigned.contains(count.slot()) -> {
          read.add(count.slot());
          counters.add(count.slot());
        }
        case StoreInstruction store -> assigned.add(store.slot());
        default -> {}
      }
    }
    Set<Integer> settled = new HashSet<>();
    for (int i = end; i < code.size() && settled.size() < assigned.size(); i++) {
      if (code.get(i) instanceof LoadInstruction load && assigned.contains(load.slot()) && settled.add(load.slot())) {
        carried.add(load.slot());
      } else if (code.get(i) instanceof StoreInstruction store && assigned.contains(store.slot())) {
        settled.add(store.slot());
      }
    }
    counters.removeAll(assigned);
    assigned.stream().filter(read::contains).forEach(carried::add);
    carried.stream().filter(read::contains).forEach(slot -> running.add("v" + slot));
    assigned.removeAll(carried);
    loops.addLast(new Loop(end, nondeterminism, carried, assigned, counters, emptied));
  }

  /** Where the loop ends: {@code iterator; store i; again: load i; hasNext; ifeq end}. */
  private int end(int index) {
    int slot = -1;
    for (int i = index + 1; i < code.size(); i++) {
      CodeElement each = code.get(i);
      if (slot < 0 && each instanceof StoreInstruction store) {
        slot = store.slot();
      } else if (slot >= 0 && each instanceof BranchInstruction branch && branch.opcode() == Opcode.IFEQ) {
        return label(branch.target());
      } else {
        boolean belongs =
            switch (each) {
              case LabelTarget _, LineNumber _ -> true;
              case LoadInstruction load -> load.slot() == slot;
              case InvokeInstruction call -> call.name().stringValue().matches("hasNext|hasMoreElements");
              default -> false;
            };
        if (!belongs) {
          return -1;
        }
      }
    }
    return -1;
  }

  /** The index of a label, -1 if there is none. */
  int label(Label label) {
    if (labels.isEmpty()) {
      labels = labelsOf(code);
    }
    return labels.getOrDefault(label, -1);
  }

  /** The index of each label in a method's code. */
  static Map<Label, Integer> labelsOf(List<CodeElement> code) {
    Map<Label, Integer> found = new HashMap<>();
    for (int i = 0; i < code.size(); i++) {
      if (code.get(i) instanceof LabelTarget target) {
        found.put(target.label(), i);
      }
    }
    return found;
  }

  /** A variable's value, with its place if a loop carries it from round to round. */
  Value loaded(int slot, Value value) {
    return loops.stream().anyMatch(each -> each.carried.contains(slot))
        ? value.at("v" + slot)
        : loops.stream().anyMatch(each -> each.counters.contains(slot)) ? value.at(COUNT) : value;
  }

  /** What a variable holds after an assignment. */
  Value stored(int slot, Value value) {
    boolean isCarried = loops.stream().anyMatch(each -> each.carried.contains(slot));
    return isCarried ? assigned("v" + slot, value) : value;
  }

  /** What a place that outlives the loop holds after an assignment in it. */
  Value assigned(String place, Value value) {
    Nondeterminism each = each();
    boolean isSame = isHeld(value.place()) && root(value.place()).equals(place);
    if (isSame) {
      running.add(place);
    } else {
      running.remove(place);
    }
    if (each == null || isSettled(value.place()) || value.known() instanceof Known.Constant) {
      return value.at("");
    }
    // The greatest one is the same in any order; a sum that stops at a limit is not.
    boolean isCompared = compared.contains(place);
    return isSame != isCompared
        ? value.at("")
        : value.at("").nondeterminism(each.as(Degree.CHOICE));
  }

  /** Whether a collection in this variable lives longer than a round. */
  boolean isOutside(int slot, Value value) {
    return !isElement(value.place()) && loops.stream().noneMatch(each -> each.own.contains(slot));
  }

  /**
   * Whether something that is stored together for an element depends on how many others came before.
   *
   * @param origin of the collection that it is put into: its size is a number too
   */
  boolean isNumbered(List<Value> stored, int origin) {
    return stored.stream().anyMatch(each -> isElement(each.place()))
        && stored.stream().anyMatch(each -> isNumber(each.place(), origin));
  }

  private boolean isNumber(String place, int origin) {
    return place.endsWith(COUNT) || place.endsWith(COUNT + origin) || isHeld(place) && running.contains(root(place));
  }

  /** The place of what values are put together to, of which each keeps its own part. */
  String together(List<Value> values, String place) {
    return isNumbered(values, -1) ? ELEMENT + COUNT : place;
  }

  /** A number that a call has given out, and gives to no other element. */
  static Value counted(Value number) {
    return number.at(combine(number.place(), COUNT, ' '));
  }

  /** The size of the collection that came from {@code origin}. */
  static Value size(Value size, int origin) {
    return size.at(combine(size.place(), COUNT + origin, ' '));
  }

  /** Two values are compared. */
  void compare(Value one, Value other) {
    for (Value each : List.of(one, other)) {
      if (isHeld(each.place())) {
        compared.add(root(each.place()));
      }
    }
  }

  /** What is random about a floating-point sum: it is rounded after each element. */
  @Nullable Nondeterminism rounded(Value one, Value other) {
    Nondeterminism each = each();
    Value element = isHeld(one.place()) ? other : one;
    boolean isExact = element.known() instanceof Known.Whole || element.known() instanceof Known.Constant;
    return each == null || isHeld(one.place()) == isHeld(other.place()) || isExact
        ? null
        : each.as(Degree.CHOICE).warnOnly();
  }

  static boolean isElement(String place) {
    return place.startsWith(ELEMENT);
  }

  /** Whether a place says nothing of an element, nor of what was held before. */
  static boolean isSettled(String place) {
    return place.isEmpty() || place.startsWith(COUNT);
  }

  /** What a place means to another method, which has variables of its own. */
  static String outside(String place) {
    return isHeld(place) ? "" : (isElement(place) ? ELEMENT : "") + (place.endsWith(COUNT) ? COUNT : "");
  }

  private static boolean isHeld(String place) {
    return !isSettled(place) && !isElement(place);
  }

  private static String root(String place) {
    return place.isEmpty() || Character.isJavaIdentifierPart(place.charAt(place.length() - 1))
        ? place
        : place.substring(0, place.length() - 1);
  }

  /**
   * The place of what is computed from two values.
   *
   * @param sign of an operation that commutes; a blank for any other
   */
  static String combine(String one, String other, char sign) {
    if (!isHeld(one) && !isHeld(other)) {
      String count = one.contains(COUNT) ? one : other;
      int at = count.indexOf(COUNT);
      return (isElement(one) || isElement(other) ? ELEMENT : "") + (at < 0 ? "" : count.substring(at));
    }
    if (isHeld(one) && isHeld(other)) {
      return one.equals(other) ? one : ELEMENT;
    }
    String held = isHeld(one) ? one : other;
    boolean isFirst = root(held).equals(held);
    return sign != ' ' && (isFirst || held.charAt(held.length() - 1) == sign) ? root(held) + sign : ELEMENT;
  }
}
