package io.raftoral.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/** A test state machine: appends each command to a list and returns its position. A query returns the list. */
class Journal implements RaftStateMachine {
  final List<String> entries = new CopyOnWriteArrayList<>();
  final AtomicInteger restores = new AtomicInteger();

  @Override
  public byte[] apply(byte[] command) {
    entries.add(new String(command, UTF_8));
    return String.valueOf(entries.size()).getBytes(UTF_8);
  }

  @Override
  public byte[] query(byte[] query) {
    if (query.length > 0) {
      throw new IllegalArgumentException("unknown query");
    }
    return String.join(",", entries).getBytes(UTF_8);
  }

  @Override
  public void writeSnapshot(OutputStream out) throws IOException {
    try (out) {
      out.write(String.join(",", entries).getBytes(UTF_8));
    }
  }

  @Override
  public void restore(InputStream in) throws IOException {
    String text = new String(in.readAllBytes(), UTF_8);
    entries.clear();
    entries.addAll(text.isEmpty() ? List.of() : List.of(text.split(",", -1)));
    restores.incrementAndGet();
  }
}
