package io.raftoral.workflow.internal.engine.state.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.storage.memory.MemoryStateStore;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.internal.engine.state.codec.CommandCodec;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.store.StateImage;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Examples of batch independence. The simulator's {@code StateProperties} generates more. */
class BatchBoundariesTest {
  private static final byte[] JSON = {'1'};

  private final KeyLayout keys = new KeyLayout(1);
  private final MemoryStateStore store = new MemoryStateStore(new MemoryDisk());
  private final MemoryStateStore otherStore = new MemoryStateStore(new MemoryDisk());
  private final StateReader reader = new StateReader(keys, store);
  private final long nowMs = 1_000;

  private Command queuedStart(String id) {
    Command.Start start = new Command.Start(nowMs, id, "t", 1, JSON, 500_000, Map.of());
    return new Command.StartWithOptions(
        start, id, IdReuse.NEVER, "", JSON, false, QueueEntry.in("q"), false, false);
  }

  private Command change(Request.ChangeQueue.Kind kind) {
    return new Command.ChangeQueue(nowMs, new Request.ChangeQueue("q", kind, "" + kind));
  }

  @Test
  void aRecreatedQueueLeavesNoStaleDataRegardlessOfBatchBoundaries() {
    Command put =
        new Command.PutQueue(nowMs, new Request.PutQueue("q", QueueLimits.NONE, false, "p"));
    List<Command> commands =
        List.of(
            new Command.RaiseFormat(nowMs, Format.NEWEST, "id"),
            put,
            change(Request.ChangeQueue.Kind.PAUSE),
            queuedStart("w1"),
            change(Request.ChangeQueue.Kind.PURGE),
            change(Request.ChangeQueue.Kind.DELETE),
            put,
            queuedStart("w2"));
    List<Committed> entries = new ArrayList<>();
    for (Command command : commands) {
      entries.add(
          new Committed.Commands(entries.size() + 1, 1, List.of(CommandCodec.encode(command))));
    }
    Applier single = new Applier(keys, store);
    entries.forEach(entry -> single.apply(List.of(entry)));
    Applier batched = new Applier(keys, otherStore);
    batched.apply(entries.subList(0, 4));
    batched.apply(entries.subList(4, entries.size()));
    assertThat(StateImage.digest(keys, otherStore)).isEqualTo(StateImage.digest(keys, store));
  }

  @Test
  void aRunIsNotMistakenForAnEffectWithTheSameTicketInARecreatedQueue() {
    Command put =
        new Command.PutQueue(nowMs, new Request.PutQueue("q", QueueLimits.NONE, false, "p"));
    // Run 1 had ticket 1 in the deleted queue, and node 1 now requests a permit.
    List<Command> commands =
        List.of(
            new Command.RaiseFormat(nowMs, Format.NEWEST, "id"),
            put,
            queuedStart("w1"),
            change(Request.ChangeQueue.Kind.DELETE),
            put,
            change(Request.ChangeQueue.Kind.PAUSE),
            new Command.RequestPermit(
                nowMs,
                new Holder(1, 1),
                1,
                QueueEntry.in("q"),
                new Command.RunRef(7, 1),
                "e",
                List.of()));
    new Applier(keys, store)
        .apply(
            List.of(
                new Committed.Commands(
                    1, 1, commands.stream().map(CommandCodec::encode).toList())));

    assertThat(reader.isQueued(Objects.requireNonNull(reader.info("w1")))).isFalse();
  }
}
