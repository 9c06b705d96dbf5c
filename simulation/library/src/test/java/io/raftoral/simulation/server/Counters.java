package io.raftoral.simulation.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.server.RaftStateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Map;
import java.util.TreeMap;

/**
 * Counters by name. A command increments one and returns its new value, so a lost or repeated
 * command is visible.
 */
class Counters implements RaftStateMachine {
  final Map<String, Long> values = new TreeMap<>();

  @Override
  public byte[] apply(byte[] command) {
    values.merge(new String(command, UTF_8), 1L, Long::sum);
    return query(command);
  }

  @Override
  public byte[] query(byte[] query) {
    return String.valueOf(values.getOrDefault(new String(query, UTF_8), 0L)).getBytes(UTF_8);
  }

  @Override
  public void writeSnapshot(OutputStream out) throws IOException {
    DataOutputStream data = new DataOutputStream(out);
    data.writeInt(values.size());
    for (Map.Entry<String, Long> counter : values.entrySet()) {
      data.writeUTF(counter.getKey());
      data.writeLong(counter.getValue());
    }
  }

  @Override
  public void restore(InputStream in) throws IOException {
    DataInputStream data = new DataInputStream(in);
    values.clear();
    for (int remaining = data.readInt(); remaining > 0; remaining--) {
      values.put(data.readUTF(), data.readLong());
    }
  }
}
