package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.bytecode.CatchFlow;
import io.raftoral.workflow.internal.lint.scan.Value.Degree;
import io.raftoral.workflow.internal.lint.scan.Value.Known;
import io.raftoral.workflow.internal.lint.scan.Value.Nondeterminism;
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
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the loops over unordered collections in a method. Such a loop is harmless if it computes a
 * sum or fills a map. It is nondeterministic if it keeps the last element, or builds a string or
 * list.
 *
 * <p>Each value in a loop has a {@linkplain Value#place place}, which says what it derives from:
 * {@link #ELEMENT} for the current element, or {@code v3} or {@code f…} for the previous value of a
 * variable or field, followed by the operator that was applied. An accumulator that is updated by
 * one commutative operator has the same final value in any order.
 *
 * <p>Its intermediate values, such as a running count, do depend on the order. They are reported
 * only if they are stored together with the element.
 */
final class UnorderedLoops {
  /** The place of a value that was computed from an element. */
  static final String ELEMENT = "element";

  /**
   * The place suffix of a running count. For a collection's size, the collection's origin follows
   * it.
   */
  static final String COUNT = "#";

  private final List<CodeElement> code;
  private final Deque<Loop> loops = new ArrayDeque<>();
  private final Set<String> comparedPlaces = new HashSet<>();

  /** The places of accumulators. */
  private final Set<String> accumulators = new HashSet<>();

  private final @Nullable Nondeterminism callerIteration;
  private Map<Label, Integer> labels = Map.of();

  /**
   * A loop over an unordered collection.
   *
   * @param end its exclusive end in the code
   * @param carried variables that it assigns and that are read in the next iteration or after the
   *     loop
   * @param iterationLocals variables that are local to one iteration
   * @param counters variables that it only increments
   * @param drainedOrigin the origin of the collection that it drains; -1 if it only iterates
   */
  private record Loop(
      int end,
      Nondeterminism nondeterminism,
      Set<Integer> carried,
      Set<Integer> iterationLocals,
      Set<Integer> counters,
      int drainedOrigin) {}

  /**
   * Creates the tracker for one method.
   *
   * @param callerIteration the caller's unordered iteration, or null
   */
  UnorderedLoops(List<CodeElement> code, @Nullable Nondeterminism callerIteration) {
    this.code = code;
    this.callerIteration = callerIteration;
  }

  /** Leaves the loops that end here. */
  void reach(int index) {
    while (!loops.isEmpty() && loops.getLast().end <= index) {
      loops.removeLast();
    }
  }

  /** Returns the innermost unordered iteration around the current code, or null. */
  @Nullable Nondeterminism each() {
    return loops.isEmpty() ? callerIteration : loops.getLast().nondeterminism;
  }

  /** Whether the current instruction is inside an unordered loop of this method. */
  boolean isInside() {
    return !loops.isEmpty();
  }

  /**
   * Enters the loop that javac writes after this call of {@code iterator()}; false if there is
   * none.
   */
  boolean enter(int index, Nondeterminism nondeterminism) {
    int end = end(index);
    if (end <= index) {
      return false;
    }
    enter(index + 2, end, nondeterminism, -1);
    return true;
  }

  /**
   * Enters a loop that drains a collection, if this call is its condition: {@code while
   * (!queue.isEmpty())}, or {@code while ((next = queue.poll()) != null)}.
   *
   * @param origin of the collection
   */
  void enterDrainingLoop(int index, Nondeterminism nondeterminism, int origin) {
    for (int i = index + 1; i < code.size(); i++) {
      switch (code.get(i)) {
        case LabelTarget _,
            LineNumber _,
            StackInstruction _,
            StoreInstruction _,
            TypeCheckInstruction _ -> {}
        case BranchInstruction branch
            when branch.opcode() == Opcode.IFNE || branch.opcode() == Opcode.IFNULL -> {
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

  /** Whether the code up to {@code end} jumps back to before {@code index}. */
  private boolean isRepeated(int index, int end) {
    for (int i = end - 1; i > index; i--) {
      if (code.get(i) instanceof Instruction last) {
        return last instanceof BranchInstruction back
            && back.opcode() == Opcode.GOTO
            && label(back.target()) <= index;
      }
    }
    return false;
  }

  /** Whether an enclosing loop drains the collection with this origin. */
  boolean isDrained(int origin) {
    return loops.stream()
        .anyMatch(each -> each.drainedOrigin != -1 && each.drainedOrigin == origin);
  }

  private void enter(int begin, int end, Nondeterminism nondeterminism, int drainedOrigin) {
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
    Set<Integer> accessedAfterLoop = new HashSet<>();
    for (int i = end; i < code.size() && accessedAfterLoop.size() < assigned.size(); i++) {
      if (code.get(i) instanceof LoadInstruction load
          && assigned.contains(load.slot())
          && accessedAfterLoop.add(load.slot())) {
        carried.add(load.slot());
      } else if (code.get(i) instanceof StoreInstruction store && assigned.contains(store.slot())) {
        accessedAfterLoop.add(store.slot());
      }
    }
    counters.removeAll(assigned);
    assigned.stream().filter(read::contains).forEach(carried::add);
    carried.stream().filter(read::contains).forEach(slot -> accumulators.add("v" + slot));
    assigned.removeAll(carried);
    loops.addLast(new Loop(end, nondeterminism, carried, assigned, counters, drainedOrigin));
  }

  /** Where the loop ends: {@code iterator; store i; again: load i; hasNext; ifeq end}. */
  private int end(int index) {
    int slot = -1;
    for (int i = index + 1; i < code.size(); i++) {
      CodeElement each = code.get(i);
      if (slot < 0 && each instanceof StoreInstruction store) {
        slot = store.slot();
      } else if (slot >= 0
          && each instanceof BranchInstruction branch
          && branch.opcode() == Opcode.IFEQ) {
        return label(branch.target());
      } else {
        boolean isLoopHeader =
            switch (each) {
              case LabelTarget _, LineNumber _ -> true;
              case LoadInstruction load -> load.slot() == slot;
              case InvokeInstruction call ->
                  call.name().stringValue().matches("hasNext|hasMoreElements");
              default -> false;
            };
        if (!isLoopHeader) {
          return -1;
        }
      }
    }
    return -1;
  }

  /** The index of a label, -1 if there is none. */
  int label(Label label) {
    if (labels.isEmpty()) {
      labels = CatchFlow.labelsOf(code);
    }
    return labels.getOrDefault(label, -1);
  }

  /** A variable's value, with its place if a loop carries it between iterations. */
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
    boolean isSame = isLoopCarried(value.place()) && withoutOperator(value.place()).equals(place);
    if (isSame) {
      accumulators.add(place);
    } else {
      accumulators.remove(place);
    }
    if (each == null
        || isLoopIndependent(value.place())
        || value.known() instanceof Known.Constant) {
      return value.at("");
    }
    // A maximum is independent of the order, but a sum that stops at a limit is not.
    boolean isCompared = comparedPlaces.contains(place);
    return isSame != isCompared
        ? value.at("")
        : value.at("").nondeterminism(each.as(Degree.CHOICE));
  }

  /** Whether the collection in this variable outlives an iteration. */
  boolean isOutside(int slot, Value value) {
    return !isElement(value.place())
        && loops.stream().noneMatch(each -> each.iterationLocals.contains(slot));
  }

  /**
   * Whether an element is stored together with a running count or sum.
   *
   * @param origin the target collection, whose size is also a running count
   */
  boolean isNumbered(List<Value> stored, int origin) {
    return stored.stream().anyMatch(each -> isElement(each.place()))
        && stored.stream().anyMatch(each -> isNumber(each.place(), origin));
  }

  private boolean isNumber(String place, int origin) {
    return place.endsWith(COUNT)
        || place.endsWith(COUNT + origin)
        || isLoopCarried(place) && accumulators.contains(withoutOperator(place));
  }

  /** Returns the place of a composite of these values. */
  String together(List<Value> values, String place) {
    return isNumbered(values, -1) ? ELEMENT + COUNT : place;
  }

  /** Marks a number that was taken from a counter. */
  static Value counted(Value number) {
    return number.at(combine(number.place(), COUNT, ' '));
  }

  /** The size of the collection that came from {@code origin}. */
  static Value size(Value size, int origin) {
    return size.at(combine(size.place(), COUNT + origin, ' '));
  }

  /** Records a comparison. */
  void compare(Value one, Value other) {
    for (Value each : List.of(one, other)) {
      if (isLoopCarried(each.place())) {
        comparedPlaces.add(withoutOperator(each.place()));
      }
    }
  }

  /** Returns the nondeterminism of a floating-point sum, whose rounding depends on the order. */
  @Nullable Nondeterminism rounded(Value one, Value other) {
    Nondeterminism each = each();
    Value element = isLoopCarried(one.place()) ? other : one;
    boolean isExact =
        element.known() instanceof Known.Whole || element.known() instanceof Known.Constant;
    return each == null || isLoopCarried(one.place()) == isLoopCarried(other.place()) || isExact
        ? null
        : each.as(Degree.CHOICE);
  }

  static boolean isElement(String place) {
    return place.startsWith(ELEMENT);
  }

  /** Whether a place derives from neither an element nor a loop-carried value. */
  static boolean isLoopIndependent(String place) {
    return place.isEmpty() || place.startsWith(COUNT);
  }

  /** Translates a place for another method, in which this method's variables mean nothing. */
  static String outside(String place) {
    return isLoopCarried(place)
        ? ""
        : (isElement(place) ? ELEMENT : "") + (place.endsWith(COUNT) ? COUNT : "");
  }

  private static boolean isLoopCarried(String place) {
    return !isLoopIndependent(place) && !isElement(place);
  }

  private static String withoutOperator(String place) {
    return place.isEmpty() || Character.isJavaIdentifierPart(place.charAt(place.length() - 1))
        ? place
        : place.substring(0, place.length() - 1);
  }

  /**
   * The place of what is computed from two values.
   *
   * @param sign the symbol of a commutative operator, or a space for any other operator
   */
  static String combine(String one, String other, char sign) {
    if (!isLoopCarried(one) && !isLoopCarried(other)) {
      String count = one.contains(COUNT) ? one : other;
      int at = count.indexOf(COUNT);
      return (isElement(one) || isElement(other) ? ELEMENT : "")
          + (at < 0 ? "" : count.substring(at));
    }
    if (isLoopCarried(one) && isLoopCarried(other)) {
      return one.equals(other) ? one : ELEMENT;
    }
    String carriedPlace = isLoopCarried(one) ? one : other;
    boolean isFirst = withoutOperator(carriedPlace).equals(carriedPlace);
    return sign != ' ' && (isFirst || carriedPlace.charAt(carriedPlace.length() - 1) == sign)
        ? withoutOperator(carriedPlace) + sign
        : ELEMENT;
  }
}
