package io.raftoral.storage.memory;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A persistent ordered map of byte arrays. Each update returns a new tree that shares the unchanged
 * nodes, so a disk image is free, and a crash just reverts to an older tree. Null is the empty
 * tree.
 *
 * <p>This is a treap (Aragon and Seidel, "Randomized search trees", 1989): a search tree by key and
 * a heap by priority. Priorities are key hashes, so the shape depends only on the content, and is
 * balanced with high probability.
 */
final class SortedTree {
  private final byte[] key;
  private final byte[] value;
  private final int priority;
  private final @Nullable SortedTree left;
  private final @Nullable SortedTree right;
  private final int size;

  private SortedTree(
      byte[] key,
      byte[] value,
      int priority,
      @Nullable SortedTree left,
      @Nullable SortedTree right) {
    this.key = key;
    this.value = value;
    this.priority = priority;
    this.left = left;
    this.right = right;
    this.size = 1 + size(left) + size(right);
  }

  private SortedTree with(@Nullable SortedTree newLeft, @Nullable SortedTree newRight) {
    return new SortedTree(key, value, priority, newLeft, newRight);
  }

  private static int priority(byte[] key) {
    long hash = 0;
    for (byte each : key) {
      hash = (hash ^ each) * 0x9e37_79b9_7f4a_7c15L;
      hash ^= hash >>> 32;
    }
    return (int) hash;
  }

  /** Receives the keys and values of a traversal. */
  interface Walker {
    /** Returns whether to continue. */
    boolean visit(byte[] key, byte[] value);
  }

  static int size(@Nullable SortedTree tree) {
    return tree == null ? 0 : tree.size;
  }

  static byte @Nullable [] get(@Nullable SortedTree tree, byte[] key) {
    SortedTree at = tree;
    while (at != null) {
      int order = Arrays.compareUnsigned(key, at.key);
      if (order == 0) {
        return at.value;
      }
      at = order < 0 ? at.left : at.right;
    }
    return null;
  }

  static SortedTree put(@Nullable SortedTree tree, byte[] key, byte[] value) {
    return put(tree, key, value, priority(key));
  }

  private static SortedTree put(@Nullable SortedTree tree, byte[] key, byte[] value, int priority) {
    if (tree == null || priority > tree.priority) {
      // The key cannot already be in a subtree whose root has a lower priority.
      return new SortedTree(key, value, priority, below(tree, key), atOrAbove(tree, key));
    }
    int order = Arrays.compareUnsigned(key, tree.key);
    if (order == 0) {
      return new SortedTree(key, value, priority, tree.left, tree.right);
    }
    return order < 0
        ? tree.with(put(tree.left, key, value, priority), tree.right)
        : tree.with(tree.left, put(tree.right, key, value, priority));
  }

  static @Nullable SortedTree remove(@Nullable SortedTree tree, byte[] key) {
    return get(tree, key) == null
        ? tree
        : removeRange(tree, key, Arrays.copyOf(key, key.length + 1));
  }

  /** Returns the tree without the keys in {@code [from, to)}. */
  static @Nullable SortedTree removeRange(@Nullable SortedTree tree, byte[] from, byte[] to) {
    return Arrays.compareUnsigned(from, to) >= 0
        ? tree
        : join(below(tree, from), atOrAbove(tree, to));
  }

  private static @Nullable SortedTree below(@Nullable SortedTree tree, byte[] bound) {
    if (tree == null) {
      return null;
    }
    return Arrays.compareUnsigned(tree.key, bound) < 0
        ? tree.with(tree.left, below(tree.right, bound))
        : below(tree.left, bound);
  }

  private static @Nullable SortedTree atOrAbove(@Nullable SortedTree tree, byte[] bound) {
    if (tree == null) {
      return null;
    }
    return Arrays.compareUnsigned(tree.key, bound) >= 0
        ? tree.with(atOrAbove(tree.left, bound), tree.right)
        : atOrAbove(tree.right, bound);
  }

  /** All of {@code left}, then all of {@code right}. */
  private static @Nullable SortedTree join(@Nullable SortedTree left, @Nullable SortedTree right) {
    if (left == null || right == null) {
      return left == null ? right : left;
    }
    return left.priority >= right.priority
        ? left.with(left.left, join(left.right, right))
        : right.with(join(left, right.left), right.right);
  }

  /** The first key that is not below {@code bound}, null if there is none. */
  static byte @Nullable [] firstAtOrAbove(@Nullable SortedTree tree, byte[] bound) {
    byte[] found = null;
    SortedTree at = tree;
    while (at != null) {
      boolean below = Arrays.compareUnsigned(at.key, bound) < 0;
      found = below ? found : at.key;
      at = below ? at.right : at.left;
    }
    return found;
  }

  /** Visits {@code [from, to)} in ascending order. Returns false if the walker stopped. */
  static boolean walk(@Nullable SortedTree tree, byte[] from, byte[] to, Walker walker) {
    if (tree == null) {
      return true;
    }
    boolean reachesFrom = Arrays.compareUnsigned(tree.key, from) >= 0;
    boolean belowTo = Arrays.compareUnsigned(tree.key, to) < 0;
    return (!reachesFrom || walk(tree.left, from, to, walker))
        && (!reachesFrom || !belowTo || walker.visit(tree.key, tree.value))
        && (!belowTo || walk(tree.right, from, to, walker));
  }

  /** Visits {@code [from, to)} in descending order. Returns false if the walker stopped. */
  static boolean walkBackwards(@Nullable SortedTree tree, byte[] from, byte[] to, Walker walker) {
    if (tree == null) {
      return true;
    }
    boolean reachesFrom = Arrays.compareUnsigned(tree.key, from) >= 0;
    boolean belowTo = Arrays.compareUnsigned(tree.key, to) < 0;
    return (!belowTo || walkBackwards(tree.right, from, to, walker))
        && (!reachesFrom || !belowTo || walker.visit(tree.key, tree.value))
        && (!reachesFrom || walkBackwards(tree.left, from, to, walker));
  }

  /** Whether keys and priorities are in their order; for tests. */
  static boolean isSound(@Nullable SortedTree tree) {
    return tree == null
        || (tree.left == null
                || tree.left.priority <= tree.priority
                    && Arrays.compareUnsigned(tree.left.key, tree.key) < 0)
            && (tree.right == null
                || tree.right.priority <= tree.priority
                    && Arrays.compareUnsigned(tree.key, tree.right.key) < 0)
            && isSound(tree.left)
            && isSound(tree.right);
  }
}
