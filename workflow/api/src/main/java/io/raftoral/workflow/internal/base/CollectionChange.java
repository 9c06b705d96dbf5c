package io.raftoral.workflow.internal.base;

import java.util.List;

/**
 * A modification of a replicated collection. The type is {@code List} or {@code Map}.
 *
 * @param before the immutable contents before the change
 * @param after the immutable contents after it
 * @param operation {@code [SPLICE, index, count]}, {@code [PUT]} or {@code [REMOVE]}
 * @param added the elements or entries that the change writes
 * @param removed the elements or entries that it removes or replaces
 */
public record CollectionChange<T>(T before, T after, List<Object> operation, T added, T removed) {
  /** Replaces a range of a list. The names of the operations are stored. */
  public static final String SPLICE = "splice";

  /** Adds or replaces entries of a map. */
  public static final String PUT = "put";

  /** Removes entries of a map. */
  public static final String REMOVE = "remove";

  /** Returns the elements or entries that follow the operation in the journal. */
  public T operand() {
    return operation.contains(REMOVE) ? removed : added;
  }
}
