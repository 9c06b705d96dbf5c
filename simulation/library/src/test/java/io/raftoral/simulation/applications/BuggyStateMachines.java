package io.raftoral.simulation.applications;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.server.CommandContext;
import io.raftoral.server.ContextAwareStateMachine;
import io.raftoral.server.RaftStateMachine;
import io.raftoral.simulation.junit.FaultPlan;
import io.raftoral.simulation.server.ServerSimulation;
import io.raftoral.simulation.server.ServerStep;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Each method tests a state machine as its author would, with its bug or with the fix. */
final class BuggyStateMachines {
  private BuggyStateMachines() {}

  private static byte[] bytes(Object value) {
    return String.valueOf(value).getBytes(UTF_8);
  }

  private static void test(Supplier<? extends RaftStateMachine> machines, FaultPlan faults) {
    List<ServerStep> requests =
        IntStream.range(0, 12)
            .mapToObj(i ->
                i % 4 == 3
                    ? ServerStep.read(1 + i % 3, bytes("sold"))
                    : ServerStep.submit(1 + i % 3, bytes("sell")))
            .toList();
    ServerSimulation.of(machines).faults(faults).run(requests).assertLinearizable();
  }

  /** Sells numbered tickets. */
  static class Tickets implements RaftStateMachine {
    long sold;
    long lastNumber;

    @Override
    public byte[] apply(byte[] command) {
      sold++;
      return bytes(++lastNumber);
    }

    @Override
    public byte[] query(byte[] query) {
      return bytes(sold);
    }

    @Override
    public void writeSnapshot(OutputStream out) throws IOException {
      new DataOutputStream(out).writeLong(sold);
      new DataOutputStream(out).writeLong(lastNumber);
    }

    @Override
    public void restore(InputStream in) throws IOException {
      sold = new DataInputStream(in).readLong();
      lastNumber = new DataInputStream(in).readLong();
    }
  }

  static final class ForgetfulTickets extends Tickets {
    @Override
    public void writeSnapshot(OutputStream out) throws IOException {
      new DataOutputStream(out).writeLong(sold);
    }

    @Override
    public void restore(InputStream in) throws IOException {
      sold = new DataInputStream(in).readLong();
    }
  }

  static void snapshotOmitsField(FaultPlan faults, boolean fixed) {
    test(fixed ? Tickets::new : ForgetfulTickets::new, faults);
  }

  /** Its query reserves the next number. */
  static final class PeekingTickets extends Tickets {
    @Override
    public byte[] query(byte[] query) {
      return bytes(++lastNumber);
    }
  }

  static final class PreviewTickets extends Tickets {
    @Override
    public byte[] query(byte[] query) {
      return bytes(lastNumber + 1);
    }
  }

  static void mutatingQuery(FaultPlan faults, boolean fixed) {
    test(fixed ? PreviewTickets::new : PeekingTickets::new, faults);
  }

  /** All simulated servers agree on the year, as real ones do until New Year's Eve. */
  static final class WallClockTickets extends Tickets {
    @Override
    public byte[] apply(byte[] command) {
      return sell(System.currentTimeMillis(), this);
    }
  }

  static final class LogTimeTickets extends Tickets implements ContextAwareStateMachine {
    @Override
    public byte[] apply(byte[] command, CommandContext context) {
      return sell(context.time().toEpochMilli(), this);
    }
  }

  private static byte[] sell(long nowMs, Tickets tickets) {
    return bytes(nowMs / 31_556_952_000L + "-" + ++tickets.sold);
  }

  static void wallClock(FaultPlan faults, boolean fixed) {
    test(fixed ? LogTimeTickets::new : WallClockTickets::new, faults);
  }
}
