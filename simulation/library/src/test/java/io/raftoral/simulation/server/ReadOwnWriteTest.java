package io.raftoral.simulation.server;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.server.RaftStateMachine;
import io.raftoral.simulation.junit.FaultPlan;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongUnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ReadOwnWriteTest {
  /** Counts its commands. */
  static final class Tally implements RaftStateMachine {
    private int count;

    @Override
    public byte[] apply(byte[] command) {
      count++;
      return new byte[0];
    }

    @Override
    public byte[] query(byte[] query) {
      return new byte[] {(byte) count};
    }

    @Override
    public void writeSnapshot(OutputStream out) throws IOException {
      out.write(count);
    }

    @Override
    public void restore(InputStream in) throws IOException {
      count = in.read();
    }
  }

  private static void check(long seed, LongUnaryOperator minSequence) {
    List<ServerStep> steps = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      steps.add(ServerStep.submit(1 + (i + 2) % 3, new byte[] {1}));
      steps.add(
          ServerStep.readOwnWrite(
              1 + i % 3, new byte[] {1}, 1 + (i + 1) % 3, new byte[] {0}, minSequence));
    }
    ServerSimulation.of(Tally::new)
        .faults(FaultPlan.fromSeed(seed))
        .run(steps)
        .assertLinearizable();
  }

  @Test
  void onlyAReadWithoutTheWritesSequenceMissesIt() {
    LongStream.range(0, 10).forEach(seed -> check(seed, applied -> applied));

    assertThatThrownBy(() -> LongStream.range(0, 10).forEach(seed -> check(seed, _ -> 0)))
        .hasMessageContaining("not linearizable");
  }
}
