package io.raftoral.raft.driver;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.raft.driver.ImageView.ImageStaging;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.driver.StateMachine.SnapshotStaging;
import io.raftoral.raft.driver.StateMachine.SnapshotView;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A state machine whose state is the list of all commands. What it applied is volatile until {@link
 * #flush()}.
 */
final class ListMachine implements StateMachine {

  /** State at one index. */
  private record State(SnapshotMetadata position, List<String> commands) {}

  private final ConfState bootstrap;
  private State durable;
  private State state;

  /** All events in order: commands, "leads 3", "follows 2 in 3", "voters [1, 2]", "restored 9". */
  final List<String> events = new ArrayList<>();

  /** The number of entries in each call of {@code apply}. */
  final List<Integer> batches = new ArrayList<>();

  /** Whether everything it applies is durable at once. */
  boolean writesThrough;

  /** If not null, thrown by the next apply. */
  @Nullable RuntimeException failure;

  Runnable beforeRestore = () -> {};

  /** While true, views are captured at once but delivered by {@link #delayedViews}. */
  boolean delaysViews;

  final List<Runnable> delayedViews = new ArrayList<>();

  int viewsOpened;
  int viewsClosed;
  int partsRead;
  int stagings;
  int timesMadeDurable;

  ListMachine(List<Long> voters) {
    this.bootstrap = ConfState.ofVoters(voters);
    this.durable = new State(SnapshotMetadata.EMPTY, List.of());
    this.state = durable;
  }

  List<String> commands() {
    return state.commands;
  }

  long appliedIndex() {
    return state.position.index();
  }

  ConfState confState() {
    return state.position.confState();
  }

  /** Makes the applied state durable. */
  void flush() {
    durable = state;
  }

  /** Simulates a power failure by reverting to the durable state. */
  void powerCut() {
    state = durable;
    events.clear();
    batches.clear();
  }

  @Override
  public SnapshotMetadata applied() {
    return state.position;
  }

  @Override
  public void apply(List<Committed> batch) {
    if (failure != null) {
      throw failure;
    }
    List<String> commands = new ArrayList<>(state.commands);
    SnapshotMetadata position = state.position;
    for (Committed entry : batch) {
      if (entry.index() != position.index() + 1) {
        throw new AssertionError(
            "entry " + entry.index() + " was applied after " + position.index());
      }
      ConfState confState = position.index() == 0 ? bootstrap : position.confState();
      switch (entry) {
        case Committed.Commands commandEntry -> {
          for (byte[] command : commandEntry.commands()) {
            commands.add(new String(command, UTF_8));
            events.add(new String(command, UTF_8));
          }
        }
        case Committed.Configuration changed -> {
          confState = changed.confState();
          events.add("voters " + confState.voters());
        }
      }
      position = new SnapshotMetadata(entry.index(), entry.term(), confState);
    }
    state = new State(position, commands);
    batches.add(batch.size());
    if (writesThrough) {
      flush();
    }
  }

  @Override
  public void roleChanged(RoleChange change) {
    events.add(
        change.leads()
            ? "leads in " + change.term()
            : "follows " + change.leader() + " in " + change.term());
  }

  @Override
  public SnapshotStaging stage(SnapshotMetadata metadata) {
    stagings++;
    return new ImageStaging(metadata);
  }

  @Override
  public void restore(SnapshotStaging staging) {
    beforeRestore.run();
    ImageStaging image = (ImageStaging) staging;
    String text = new String(image.image(), UTF_8);
    state = new State(image.metadata(), text.isEmpty() ? List.of() : List.of(text.split("\n", -1)));
    events.add("restored " + state.position.index());
    flush();
  }

  @Override
  public void openView(Consumer<SnapshotView> opened) {
    SnapshotView view = view();
    if (delaysViews) {
      delayedViews.add(() -> opened.accept(view));
    } else {
      opened.accept(view);
    }
  }

  @Override
  public SnapshotView view() {
    viewsOpened++;
    ImageView image =
        new ImageView(state.position, String.join("\n", state.commands).getBytes(UTF_8));
    return new SnapshotView() {
      @Override
      public SnapshotMetadata metadata() {
        return image.metadata();
      }

      @Override
      public Part read(byte[] cursor, int maxBytes) {
        partsRead++;
        return image.read(cursor, maxBytes);
      }

      @Override
      public void close() {
        viewsClosed++;
      }
    };
  }

  @Override
  public long makeDurable() {
    timesMadeDurable++;
    return durableIndex();
  }

  @Override
  public long durableIndex() {
    return durable.position.index();
  }
}
