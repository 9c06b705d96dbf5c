package com.example.keyvalue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.server.RaftStateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * A map of strings. The commands are {@code put KEY VALUE} and {@code delete KEY}, and return the previous value. A query is a
 * key. A missing value is the empty string.
 */
public class KeyValueStore implements RaftStateMachine {
  final Map<String, String> values = new TreeMap<>();

  @Override
  public byte[] apply(byte[] command) {
    String[] words = new String(command, UTF_8).split(" ", 3);
    String result;
    if (words.length == 3 && words[0].equals("put")) {
      result = values.put(words[1], words[2]);
    } else if (words.length == 2 && words[0].equals("delete")) {
      result = values.remove(words[1]);
    } else {
      // An exception would stop every server.
      result = "error: expected put KEY VALUE or delete KEY";
    }
    return Objects.requireNonNullElse(result, "").getBytes(UTF_8);
  }

  @Override
  public byte[] query(byte[] key) {
    return values.getOrDefault(new String(key, UTF_8), "").getBytes(UTF_8);
  }

  @Override
  public void writeSnapshot(OutputStream out) throws IOException {
    DataOutputStream data = new DataOutputStream(out);
    data.writeInt(values.size());
    for (Map.Entry<String, String> entry : values.entrySet()) {
      writeString(data, entry.getKey());
      writeString(data, entry.getValue());
    }
  }

  @Override
  public void restore(InputStream in) throws IOException {
    DataInputStream data = new DataInputStream(in);
    values.clear();
    for (int left = data.readInt(); left > 0; left--) {
      values.put(readString(data), readString(data));
    }
  }

  // Not writeUTF, which throws for strings above 64 KiB.
  private static void writeString(DataOutputStream out, String text) throws IOException {
    byte[] bytes = text.getBytes(UTF_8);
    out.writeInt(bytes.length);
    out.write(bytes);
  }

  private static String readString(DataInputStream in) throws IOException {
    return new String(in.readNBytes(in.readInt()), UTF_8);
  }
}
