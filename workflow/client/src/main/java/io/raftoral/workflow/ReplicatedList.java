package io.raftoral.workflow;

import io.raftoral.workflow.base.InheritedVariables;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.ListIterator;

/**
 * A list for workflow classes that records every modification as a checkpoint. Declare it as a
 * final field without {@code @Replicated}: {@code private final ReplicatedList<Item> items = new
 * ReplicatedList<>("items");}.
 *
 * <p>Each checkpoint contains the whole list, so it suits tens of elements, not thousands. Elements
 * must not be mutated in place and must survive a JSON round trip. Use the list only on the
 * workflow's own thread. Outside a run it behaves as an ordinary list.
 */
public final class ReplicatedList<E> extends AbstractList<E> {
  private final String name;
  private List<E> elements = List.of();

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
    List<E> newElements = new ArrayList<>(elements());
    newElements.add(index, element);
    assign(newElements);
  }

  /** Adds all elements with one checkpoint. */
  @Override
  public boolean addAll(Collection<? extends E> added) {
    List<E> newElements = new ArrayList<>(elements());
    boolean modified = newElements.addAll(added);
    if (modified) {
      assign(newElements);
    }
    return modified;
  }

  @Override
  public E set(int index, E element) {
    List<E> newElements = new ArrayList<>(elements());
    E previous = newElements.set(index, element);
    assign(newElements);
    return previous;
  }

  @Override
  public E remove(int index) {
    List<E> newElements = new ArrayList<>(elements());
    E previous = newElements.remove(index);
    assign(newElements);
    return previous;
  }

  /** Removes all elements with one checkpoint. */
  @Override
  public void clear() {
    if (!elements().isEmpty()) {
      assign(List.of());
    }
  }

  /**
   * Returns the elements visible to the current thread. A side effect sees them as they were when
   * it started.
   */
  private List<E> elements() {
    return InheritedVariables.valueOf(name, elements);
  }

  private void assign(List<E> newElements) {
    if (Workflow.isRunning()) {
      Workflow.context()
          .<List<E>>replicated(name, List.class, elements)
          .set(List.copyOf(newElements));
    }
    if (newElements.size() != elements.size()) {
      modCount++;
    }
    elements = List.copyOf(newElements);
  }
}
