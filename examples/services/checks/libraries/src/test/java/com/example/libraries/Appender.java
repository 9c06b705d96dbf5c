package com.example.libraries;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.server.RaftStateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/** A replicated string to which each command is appended. */
final class Appender implements RaftStateMachine {
  private String text = "";

  @Override
  public byte[] apply(byte[] command) {
    text += new String(command, UTF_8);
    return text.getBytes(UTF_8);
  }

  @Override
  public byte[] query(byte[] query) {
    return text.getBytes(UTF_8);
  }

  @Override
  public void writeSnapshot(OutputStream out) throws IOException {
    out.write(text.getBytes(UTF_8));
  }

  @Override
  public void restore(InputStream in) throws IOException {
    text = new String(in.readAllBytes(), UTF_8);
  }
}
