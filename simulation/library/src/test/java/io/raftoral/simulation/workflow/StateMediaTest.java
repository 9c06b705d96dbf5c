package io.raftoral.simulation.workflow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.raftoral.simulation.world.SimRandom;
import io.raftoral.storage.StateStore;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.table.TableStateStore;
import org.junit.jupiter.api.Test;

/**
 * Tests {@link StateMedia}, the simulated disk of a state store. A disk failure <i>explains</i> a
 * node's crash only if the node could have observed that failure.
 */
class StateMediaTest {
  private final StateMedia media = new StateMedia();

  /** An action that runs during a flush. */
  private Runnable duringFlush = () -> {};

  private final ObservedState state =
      new ObservedState(media, (key, before, after) -> {}, key -> {}, () -> duringFlush.run());
  private final TableStateStore store = new TableStateStore(state, "state store in memory");

  @Test
  void anObservedDiskFailureExplainsACrashEvenAfterHealing() {
    media.fail(true);
    assertThatExceptionOfType(StorageException.class).isThrownBy(store::flush);
    media.heal();

    assertThat(media.explainsError()).isTrue();

    media.crash(new SimRandom(1));
    assertThat(media.explainsError()).isFalse();
  }

  @Test
  void anUnobservedDiskFailureDoesNotExplainACrashAfterHealing() {
    media.fail(true);
    media.heal();
    store.flush();

    assertThat(media.explainsError()).isFalse();
  }

  @Test
  void writesDuringAFlushAreNotYetDurable() {
    write(1);
    duringFlush = () -> write(2);
    store.flush();
    assertThat(media.durableIndex()).isEqualTo(1);

    duringFlush = () -> {};
    store.flush();
    assertThat(media.durableIndex()).isEqualTo(2);
  }

  private void write(int index) {
    state.next(index);
    StateStore.Batch batch = store.newBatch();
    batch.put(new byte[] {(byte) index}, new byte[] {1});
    store.write(batch);
  }
}
