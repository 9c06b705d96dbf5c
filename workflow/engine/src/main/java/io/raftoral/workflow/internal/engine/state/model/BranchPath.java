package io.raftoral.workflow.internal.engine.state.model;

import io.raftoral.workflow.internal.wire.UnknownCommandException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Identifies a branch within its run by the forks that lead to it. The main branch has the empty
 * path. A path does not depend on thread scheduling.
 */
public record BranchPath(List<Fork> path) implements Comparable<BranchPath> {
  /** The branch in which a run starts. */
  public static final BranchPath MAIN = new BranchPath(List.of());

  /** The maximum nesting depth of branches. */
  public static final int MAX_DEPTH = 127;

  /**
   * One step of a path.
   *
   * @param position the position of the fork in the parent's journal
   * @param child the index of the forked branch, starting at 0
   */
  public record Fork(int position, int child) {}

  /** Copies the path. */
  public BranchPath {
    path = List.copyOf(path);
    if (path.size() > MAX_DEPTH) {
      throw new IllegalArgumentException("branches nest deeper than " + MAX_DEPTH);
    }
  }

  /** Returns the path of a branch that this one forks. */
  public BranchPath child(long position, int child) {
    List<Fork> longer = new ArrayList<>(path);
    longer.add(new Fork(Math.toIntExact(position), child));
    return new BranchPath(longer);
  }

  /**
   * Returns the string form: empty for the main branch, otherwise {@code position.child.} for each
   * step.
   */
  public String label() {
    StringBuilder label = new StringBuilder();
    for (Fork fork : path) {
      label.append(fork.position()).append('.').append(fork.child()).append('.');
    }
    return label.toString();
  }

  /** Parses the result of {@link #label}. */
  public static BranchPath ofLabel(String label) {
    List<Fork> path = new ArrayList<>();
    String[] numbers = label.split("\\.", -1);
    for (int i = 0; i + 1 < numbers.length; i += 2) {
      path.add(new Fork(Integer.parseInt(numbers[i]), Integer.parseInt(numbers[i + 1])));
    }
    return new BranchPath(path);
  }

  /** Returns the binary form used in commands and keys; empty for the main branch. */
  public byte[] encode() {
    ByteBuffer buffer = ByteBuffer.allocate(Integer.BYTES * 2 * path.size());
    for (Fork fork : path) {
      buffer.putInt(fork.position()).putInt(fork.child());
    }
    return buffer.array();
  }

  /** Decodes the result of {@link #encode}. */
  public static BranchPath decode(byte[] encoded) {
    if (encoded.length == 0) {
      return MAIN;
    }
    if (encoded.length % (Integer.BYTES * 2) != 0) {
      throw new UnknownCommandException("a branch path of " + encoded.length + " bytes");
    }
    ByteBuffer buffer = ByteBuffer.wrap(encoded);
    List<Fork> path = new ArrayList<>();
    while (buffer.hasRemaining()) {
      path.add(new Fork(buffer.getInt(), buffer.getInt()));
    }
    return new BranchPath(path);
  }

  @Override
  public int compareTo(BranchPath other) {
    for (int i = 0; i < Math.min(path.size(), other.path.size()); i++) {
      Fork mine = path.get(i);
      Fork theirs = other.path.get(i);
      int order = Integer.compare(mine.position(), theirs.position());
      order = order != 0 ? order : Integer.compare(mine.child(), theirs.child());
      if (order != 0) {
        return order;
      }
    }
    return Integer.compare(path.size(), other.path.size());
  }

  /**
   * Blanks the positions of the forks that a restart repeats, since they may move in the new run.
   */
  public BranchPath withoutPositionsAfter(long position) {
    return new BranchPath(
        path.stream()
            .map(fork -> fork.position() > position ? new Fork(0, fork.child()) : fork)
            .toList());
  }
}
