package io.raftoral.workflow.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.engine.cluster.GroupClockTest;
import org.junit.jupiter.api.Test;

class RunMemoryAccountTest {
  private final RunMemory memory = new RunMemory(new GroupClockTest.Times(), 100_000_000);

  private record IdleRun(String workflowId) implements RunMemory.Resident {
    @Override
    public void load() {}

    @Override
    public boolean tryEvict() {
      return false;
    }

    @Override
    public void sleepIfIdleSince(long sinceMs) {}
  }

  @Test
  void aReplayThatShrinksKeepsTheRestOfItsReservation() {
    RunMemory.Account account = memory.open(new IdleRun("w"), "type", 0, 1_000_000);
    assertThat(account.reserve(true, false)).isTrue();
    assertThat(memory.usage().usedBytes()).isEqualTo(1_000_000 + RunMemory.GROWTH_BYTES);
    account.releaseGrowth();

    // The replay passes a step that was retried, and later reaches its former size.
    var _ = account.resize(24_000, 20_000);
    var _ = account.resize(4_000, -20_000);
    assertThat(memory.usage().usedBytes()).isEqualTo(980_000);

    var _ = account.resize(1_000_000, 996_000);
    assertThat(memory.usage().usedBytes()).isEqualTo(1_000_000);
    var _ = account.resize(400_000, -600_000);
    assertThat(memory.usage().usedBytes()).isEqualTo(400_000);
  }
}
