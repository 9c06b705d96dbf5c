package io.raftoral.workflow;

import io.raftoral.workflow.internal.base.BulkCheckpoints;
import io.raftoral.workflow.internal.base.CollectionChange;
import io.raftoral.workflow.internal.base.InheritedVariables;
import io.raftoral.workflow.internal.base.RecordedRule;
import java.util.AbstractList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.ListIterator;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A list for workflow classes that records every modification as a checkpoint. Declare it as a
 * final field without {@code @Replicated}: {@code private final ReplicatedList<Item> items = new
 * ReplicatedList<>("items");}.
 *
 * <p>A checkpoint contains only the changed range, but the whole list must fit the size limit of a
 * value. A bulk operation, such as {@link #sort} or {@link #removeIf}, is one checkpoint, unless
 * its callback waits or calls a side effect. As in a {@code LinkedList}, its callback sees the
 * changes so far, and an exception keeps them. Methods of {@code Collections} such as {@code
 * reverse}, {@code shuffle} and {@code swap} set each element separately, so apply them to a copy.
 *
 * <p>Elements must not be mutated in place and must survive a JSON round trip. Use the list only on
 * the workflow's own thread. Outside a run it behaves as an ordinary list.
 */
public final class ReplicatedList<E> extends AbstractList<E> {
  private static final int UNCHANGED = Integer.MAX_VALUE;

  private final String name;
  private List<E> elements = List.of();

  /** The working copy of the bulk operation in progress, or null. */
  private @Nullable List<E> draft;

  /** How many elements at the start and at the end of the draft are unchanged. */
  private int draftHead;

  private int draftTail;

  /**
   * Creates an empty list.
   *
   * @param name the variable name in the journal, unique within the workflow
   */
  public ReplicatedList(String name) {
    this.name = name;
    if (Workflow.isRunning()) {
      // Declared here, so that all branches use the same variable.
      Workflow.context().replicated(name, List.class, elements);
    }
  }

  /** Returns the variable name in the journal. */
  public String name() {
    return name;
  }

  @Override
  public E get(int index) {
    return elements().get(index);
  }

  @Override
  public int size() {
    return elements().size();
  }

  // A thread that inherited a snapshot of the variables iterates over that snapshot, so concurrent
  // changes to the list do not affect it.

  @Override
  public Iterator<E> iterator() {
    return InheritedVariables.areBound() ? elements().iterator() : super.iterator();
  }

  @Override
  public ListIterator<E> listIterator(int index) {
    return InheritedVariables.areBound()
        ? elements().listIterator(index)
        : super.listIterator(index);
  }

  @Override
  public void add(int index, E element) {
    splice(index, 0, List.of(element));
    modCount++;
  }

  /** Adds all elements with one checkpoint. */
  @Override
  public boolean addAll(Collection<? extends E> added) {
    List<E> copy = List.copyOf(added);
    if (!copy.isEmpty()) {
      splice(size(), 0, copy);
      modCount++;
    }
    return !copy.isEmpty();
  }

  @Override
  public E set(int index, E element) {
    List<E> added = List.of(element);
    E previous = get(Objects.checkIndex(index, size()));
    splice(index, 1, added);
    return previous;
  }

  @Override
  public E remove(int index) {
    E previous = get(Objects.checkIndex(index, size()));
    splice(index, 1, List.of());
    modCount++;
    return previous;
  }

  /** Removes all elements with one checkpoint. */
  @Override
  public void clear() {
    if (!isEmpty()) {
      splice(0, size(), List.of());
      modCount++;
    }
  }

  @Override
  public boolean addAll(int index, Collection<? extends E> added) {
    return inBulk(() -> super.addAll(index, added));
  }

  @Override
  public boolean removeAll(Collection<?> removed) {
    return inBulk(() -> super.removeAll(removed));
  }

  @Override
  public boolean retainAll(Collection<?> retained) {
    return inBulk(() -> super.retainAll(retained));
  }

  @Override
  public boolean removeIf(Predicate<? super E> filter) {
    return inBulk(() -> super.removeIf(filter));
  }

  @Override
  public void replaceAll(UnaryOperator<E> operator) {
    runInBulk(() -> super.replaceAll(operator));
  }

  @Override
  public void sort(@Nullable Comparator<? super E> order) {
    runInBulk(() -> super.sort(order));
  }

  @Override
  public List<E> subList(int from, int to) {
    return new View(super.subList(from, to));
  }

  @Override
  public List<E> reversed() {
    return new View(super.reversed());
  }

  private void runInBulk(Runnable operation) {
    inBulk(() -> {
      operation.run();
      return true;
    });
  }

  /**
   * Runs an inherited operation, which changes one element at a time, and records only its result.
   * Callbacks see the changes so far, and an exception keeps them, as in the runs of earlier
   * formats.
   */
  private boolean inBulk(BooleanSupplier operation) {
    if (draft != null
        || !Workflow.isRunning()
        || Workflow.isEffect()
        || InheritedVariables.areBound()
        || !(Workflow.context() instanceof BulkCheckpoints run)
        || !run.hasBulkCheckpoints()) {
      return operation.getAsBoolean();
    }
    draft = PersistentList.copyOf(elements);
    draftHead = UNCHANGED;
    draftTail = UNCHANGED;
    try {
      return run.deferCheckpoint(operation, this::recordDraft);
    } finally {
      recordDraft();
    }
  }

  private void recordDraft() {
    List<E> finished = draft;
    draft = null;
    if (finished != null && draftHead != UNCHANGED) {
      assign(finished, draftHead, draftTail);
    }
  }

  private boolean isDrafting() {
    return draft != null && !Workflow.isEffect() && !InheritedVariables.areBound();
  }

  /**
   * Returns the elements visible to the current thread. A side effect sees them as they were when
   * it started.
   */
  private List<E> elements() {
    List<E> current = draft;
    return current != null && isDrafting() ? current : InheritedVariables.valueOf(name, elements);
  }

  /** Replaces {@code count} elements from {@code index} on. */
  private void splice(int index, int count, List<E> added) {
    if (index < 0 || index > size()) {
      throw new IndexOutOfBoundsException("Index: " + index + ", Size: " + size());
    }
    int tail = size() - index - count;
    List<E> after = PersistentList.copyOf(elements()).splice(index, count, added);
    if (isDrafting()) {
      draft = after;
      draftHead = Math.min(draftHead, index);
      draftTail = Math.min(draftTail, tail);
    } else {
      assign(after, index, tail);
    }
  }

  /**
   * Records new contents, whose first {@code head} and last {@code tail} elements are unchanged.
   */
  private void assign(List<E> after, int head, int tail) {
    if (!Workflow.isRunning()) {
      elements = after;
    } else if (Workflow.context() instanceof BulkCheckpoints run
        && run.has(RecordedRule.COLLECTION_CHANGES)) {
      List<E> before = elements();
      List<E> added = List.copyOf(after.subList(head, after.size() - tail));
      List<E> removed = List.copyOf(before.subList(head, before.size() - tail));
      List<Object> operation = List.of(CollectionChange.SPLICE, head, removed.size());
      run.recordChange(
          name, List.class, new CollectionChange<>(before, after, operation, added, removed));
      elements = after;
    } else {
      List<E> whole = List.copyOf(after);
      Workflow.context().<List<E>>replicated(name, List.class, elements).set(whole);
      elements = whole;
    }
  }

  /** A sublist or reversed view whose bulk operations are one checkpoint too. */
  private final class View extends AbstractList<E> {
    private final List<E> view;

    View(List<E> view) {
      this.view = view;
    }

    @Override
    public E get(int index) {
      return view.get(index);
    }

    @Override
    public int size() {
      return view.size();
    }

    @Override
    public Iterator<E> iterator() {
      return view.iterator();
    }

    @Override
    public ListIterator<E> listIterator(int index) {
      return view.listIterator(index);
    }

    @Override
    public E set(int index, E element) {
      return view.set(index, element);
    }

    @Override
    public void add(int index, E element) {
      view.add(index, element);
    }

    @Override
    public E remove(int index) {
      return view.remove(index);
    }

    @Override
    public void clear() {
      runInBulk(view::clear);
    }

    @Override
    public boolean addAll(Collection<? extends E> added) {
      return inBulk(() -> view.addAll(added));
    }

    @Override
    public boolean addAll(int index, Collection<? extends E> added) {
      return inBulk(() -> view.addAll(index, added));
    }

    @Override
    public boolean removeAll(Collection<?> removed) {
      return inBulk(() -> view.removeAll(removed));
    }

    @Override
    public boolean retainAll(Collection<?> retained) {
      return inBulk(() -> view.retainAll(retained));
    }

    @Override
    public boolean removeIf(Predicate<? super E> filter) {
      return inBulk(() -> view.removeIf(filter));
    }

    @Override
    public void replaceAll(UnaryOperator<E> operator) {
      runInBulk(() -> view.replaceAll(operator));
    }

    @Override
    public void sort(@Nullable Comparator<? super E> order) {
      runInBulk(() -> view.sort(order));
    }

    @Override
    public List<E> subList(int from, int to) {
      return new View(view.subList(from, to));
    }

    @Override
    public List<E> reversed() {
      return new View(view.reversed());
    }
  }
}
