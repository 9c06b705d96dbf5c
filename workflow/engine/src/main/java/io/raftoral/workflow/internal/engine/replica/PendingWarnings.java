package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.proto.v1.WorkflowProto.EntryNotes;
import io.raftoral.proto.v1.WorkflowProto.RunRef;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.internal.wire.WarningCodec;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** The warnings that are committed with a journal's next entry. Thread-safe. */
final class PendingWarnings {
  private static final int MAX_PENDING = 100;

  private final AtomicReference<List<RunWarning>> pending = new AtomicReference<>(List.of());

  /** The children whose passed warnings are settled, or among {@link #pending}. */
  private final AtomicReference<List<RunRef>> accounted = new AtomicReference<>(List.of());

  /** The number of replayed entries. Only the journal's thread changes it. */
  private final AtomicLong clears = new AtomicLong();

  void addAccounted(RunRef child) {
    accounted.updateAndGet(
        earlier -> Stream.concat(earlier.stream(), Stream.of(child)).distinct().toList());
  }

  /** Shadows call this too, because they may become the author of the next entry. */
  void add(RunWarning warning) {
    pending.updateAndGet(earlier ->
        earlier.size() < MAX_PENDING
            ? Stream.concat(earlier.stream(), Stream.of(warning)).toList()
            : earlier);
  }

  /** Called for a replayed entry, whose author has recorded the same warnings. */
  void clear() {
    clears.setRelease(clears.get() + 1);
    pending.setRelease(List.of());
    accounted.setRelease(List.of());
  }

  /** Returns a check of whether replay has discarded the warnings that are pending now. */
  BooleanSupplier discardCheck() {
    long before = clears.get();
    return () -> clears.get() != before;
  }

  /** Returns the notes with the pending warnings before their own. */
  EntryNotes moveTo(EntryNotes notes) {
    List<RunWarning> taken = Objects.requireNonNull(pending.getAndSet(List.of()));
    List<RunRef> children = Objects.requireNonNull(accounted.getAndSet(List.of()));
    return taken.isEmpty() && children.isEmpty()
        ? notes
        : EntryNotes.newBuilder()
            .addAllWarnings(WarningCodec.encode(taken).getWarningsList())
            .addAllAccountedChildren(children)
            .mergeFrom(notes)
            .build();
  }
}
