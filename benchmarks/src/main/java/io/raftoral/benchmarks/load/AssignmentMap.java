package io.raftoral.benchmarks.load;

import io.raftoral.server.RaftStateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;

/** The same map as the other systems replicate. A command returns its own number. */
public final class AssignmentMap implements RaftStateMachine {
  private final HeapValues values = new HeapValues();

  @Override
  public byte[] apply(byte[] command) {
    values.assign(command);
    return ByteBuffer.allocate(Long.BYTES).putLong(Assignments.number(command)).array();
  }

  @Override
  public byte[] query(byte[] key) {
    return values.get(Assignments.key(key));
  }

  @Override
  public void writeSnapshot(OutputStream out) throws IOException {
    values.writeTo(out);
  }

  @Override
  public void restore(InputStream in) throws IOException {
    values.readFrom(in);
  }
}
