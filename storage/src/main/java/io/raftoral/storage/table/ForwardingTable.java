package io.raftoral.storage.table;

import io.raftoral.storage.StateStore;
import io.raftoral.storage.StateStore.Visitor;
import io.raftoral.storage.table.RawBatch.Family;
import org.jspecify.annotations.Nullable;

/**
 * A table that delegates to another. Subclasses override the methods that they want to intercept.
 */
public abstract class ForwardingTable implements Table {
  private final Table next;

  /** Takes ownership of the delegate {@code next}. */
  protected ForwardingTable(Table next) {
    this.next = next;
  }

  @Override
  public byte @Nullable [] get(Family family, byte[] key) {
    return next.get(family, key);
  }

  @Override
  public void scan(Family family, byte[] from, byte[] to, Visitor visitor) {
    next.scan(family, from, to, visitor);
  }

  @Override
  public void scanBackwards(Family family, byte[] from, byte[] to, Visitor visitor) {
    next.scanBackwards(family, from, to, visitor);
  }

  @Override
  public StateStore.View view(Family family) {
    return next.view(family);
  }

  @Override
  public void append(RawBatch batch) {
    next.append(batch);
  }

  @Override
  public void sync() {
    next.sync();
  }

  @Override
  public void close() {
    next.close();
  }
}
