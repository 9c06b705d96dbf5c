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

  // A branch's view does not change, though the list may meanwhile.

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
    List<E> changed = new ArrayList<>(elements());
    changed.add(index, element);
    assign(changed);
  }

  /** Adds all elements with one checkpoint. */
  @Override
  public boolean addAll(Collection<? extends E> added) {
    List<E> changed = new ArrayList<>(elements());
    boolean any = changed.addAll(added);
    if (any) {
      assign(changed);
    }
    return any;
  }

  @Override
  public E set(int index, E element) {
    List<E> changed = new ArrayList<>(elements());
    E before = changed.set(index, element);
    assign(changed);
    return before;
  }

  @Override
  public E remove(int index) {
    List<E> changed = new ArrayList<>(elements());
    E before = changed.remove(index);
    assign(changed);
    return before;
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

  private void assign(List<E> changed) {
    if (Workflow.isRunning()) {
      Workflow.context().<List<E>>replicated(name, List.class, elements).set(List.copyOf(changed));
    }
    if (changed.size() != elements.size()) {
      modCount++;
    }
    elements = List.copyOf(changed);
  }
}
