package io.raftoral.workflow;

import java.util.AbstractList;
import java.util.List;
import java.util.Objects;
import java.util.RandomAccess;
import org.jspecify.annotations.Nullable;

/**
 * An immutable list whose modified copies take logarithmic time, so that every side effect can have
 * a snapshot. It is a weight-balanced tree with the elements in its leaves.
 */
final class PersistentList<E> extends AbstractList<E> implements RandomAccess {
  private final @Nullable Tree<E> root;

  private sealed interface Tree<E> {
    int size();
  }

  private record Leaf<E>(E element) implements Tree<E> {
    @Override
    public int size() {
      return 1;
    }
  }

  private record Pair<E>(Tree<E> left, Tree<E> right, int size) implements Tree<E> {}

  private PersistentList(@Nullable Tree<E> root) {
    this.root = root;
  }

  /** Returns a copy, or the list itself if it is persistent. */
  static <E> PersistentList<E> copyOf(List<E> list) {
    return list instanceof PersistentList<E> same
        ? same
        : new PersistentList<E>(null).splice(0, 0, list);
  }

  @Override
  public int size() {
    return root == null ? 0 : root.size();
  }

  @Override
  public E get(int index) {
    int rest = Objects.checkIndex(index, size());
    Tree<E> tree = root;
    while (tree instanceof Pair<E>(var left, var right, _)) {
      tree = rest < left.size() ? left : right;
      rest -= rest < left.size() ? 0 : left.size();
    }
    return ((Leaf<E>) Objects.requireNonNull(tree)).element;
  }

  /** Returns a copy in which {@code added} replaces {@code count} elements at a valid index. */
  PersistentList<E> splice(int index, int count, List<E> added) {
    Tree<E> tree = root;
    for (int i = 0; i < count && tree != null; i++) {
      tree = remove(tree, index);
    }
    int next = index;
    for (E element : added) {
      tree = tree == null ? new Leaf<>(element) : insert(tree, next, new Leaf<>(element));
      next++;
    }
    return new PersistentList<>(tree);
  }

  private static <E> Tree<E> insert(Tree<E> tree, int index, Leaf<E> leaf) {
    if (!(tree instanceof Pair<E>(var left, var right, _))) {
      return index == 0 ? pair(leaf, tree) : pair(tree, leaf);
    }
    return index < left.size()
        ? balance(insert(left, index, leaf), right)
        : balance(left, insert(right, index - left.size(), leaf));
  }

  private static <E> @Nullable Tree<E> remove(Tree<E> tree, int index) {
    if (!(tree instanceof Pair<E>(var left, var right, _))) {
      return null;
    }
    if (index < left.size()) {
      Tree<E> rest = remove(left, index);
      return rest == null ? right : balance(rest, right);
    }
    Tree<E> rest = remove(right, index - left.size());
    return rest == null ? left : balance(left, rest);
  }

  /** Rotates if one side has more than three times the elements of the other. */
  private static <E> Tree<E> balance(Tree<E> left, Tree<E> right) {
    if (right.size() > 3 * left.size() && right instanceof Pair<E>(var inner, var outer, _)) {
      return inner.size() >= 2 * outer.size() && inner instanceof Pair<E> middle
          ? pair(pair(left, middle.left), pair(middle.right, outer))
          : pair(pair(left, inner), outer);
    }
    if (left.size() > 3 * right.size() && left instanceof Pair<E>(var outer, var inner, _)) {
      return inner.size() >= 2 * outer.size() && inner instanceof Pair<E> middle
          ? pair(pair(outer, middle.left), pair(middle.right, right))
          : pair(outer, pair(inner, right));
    }
    return pair(left, right);
  }

  private static <E> Tree<E> pair(Tree<E> left, Tree<E> right) {
    return new Pair<>(left, right, left.size() + right.size());
  }
}
