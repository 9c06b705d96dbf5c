package io.raftoral.workflow.internal.engine.state.store;

import io.raftoral.storage.StateStore;
import io.raftoral.workflow.internal.engine.state.store.WriteBuffer.Write;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Merges the writes of the open batch into a scan of the store, in key order. */
final class MergingVisitor {
  private final Iterator<Map.Entry<byte[], Write>> writes;
  private final StateStore.Visitor visitor;
  private Map.@Nullable Entry<byte[], Write> next;
  private boolean wantsMore = true;

  MergingVisitor(Iterator<Map.Entry<byte[], Write>> writes, StateStore.Visitor visitor) {
    this.writes = writes;
    this.visitor = visitor;
    next = writes.hasNext() ? writes.next() : null;
  }

  /** Visits a stored key, whose value is null if the batch has replaced or deleted it. */
  boolean visit(byte[] key, byte @Nullable [] value) {
    visitWritesBefore(key);
    emit(key, value);
    return wantsMore;
  }

  void visitWritesBefore(byte[] key) {
    while (wantsMore && next != null && Arrays.compareUnsigned(next.getKey(), key) < 0) {
      emit(next.getKey(), next.getValue().value());
      next = writes.hasNext() ? writes.next() : null;
    }
  }

  private void emit(byte[] key, byte @Nullable [] value) {
    wantsMore = wantsMore && (value == null || visitor.visit(key, value));
  }
}
