package com.example.locks;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.server.CommandContext;
import io.raftoral.server.ContextAwareStateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Locks with leases and fencing tokens. A query is a lock's name, and returns its latest lease.
 *
 * <pre>
 * acquire LOCK OWNER MILLIS   granted TOKEN, or held by OWNER
 * renew LOCK TOKEN MILLIS     renewed, or lost
 * release LOCK TOKEN          released, or lost
 * </pre>
 */
public final class LockTable implements ContextAwareStateMachine {
  private static final Pattern COMMAND =
      Pattern.compile(
          "acquire \\S{1,200} \\S{1,200} \\d{1,9}|renew \\S+ \\d{1,18} \\d{1,9}|release \\S+ \\d{1,18}");

  private final Map<String, Lease> leases = new TreeMap<>();
  private final TreeSet<Lease> byExpiry =
      new TreeSet<>(Comparator.comparing(Lease::expires).thenComparing(Lease::lock));

  private record Lease(String lock, String owner, long token, Instant expires) {}

  @Override
  public byte[] apply(byte[] command, CommandContext context) {
    // The leader's time, so that every server expires the same leases at the same command.
    while (!byExpiry.isEmpty() && !byExpiry.first().expires().isAfter(context.time())) {
      remove(byExpiry.first());
    }
    return execute(new String(command, UTF_8), context).getBytes(UTF_8);
  }

  private String execute(String command, CommandContext context) {
    if (!COMMAND.matcher(command).matches()) {
      // An exception would stop every server.
      return "error: expected acquire LOCK OWNER MILLIS, renew LOCK TOKEN MILLIS or release LOCK TOKEN";
    }
    String[] words = command.split(" ");
    Lease held = leases.get(words[1]);
    if (words[0].equals("acquire")) {
      if (held != null) {
        return "held by " + held.owner();
      }
      add(
          new Lease(
              words[1],
              words[2],
              context.sequence(),
              context.time().plusMillis(Long.parseLong(words[3]))));
      return "granted " + context.sequence();
    }
    if (held == null || held.token() != Long.parseLong(words[2])) {
      return "lost";
    }
    remove(held);
    if (words[0].equals("release")) {
      return "released";
    }
    add(
        new Lease(
            held.lock(),
            held.owner(),
            held.token(),
            context.time().plusMillis(Long.parseLong(words[3]))));
    return "renewed";
  }

  private void add(Lease lease) {
    leases.put(lease.lock(), lease);
    byExpiry.add(lease);
  }

  private void remove(Lease lease) {
    leases.remove(lease.lock());
    byExpiry.remove(lease);
  }

  /** Time advances only with commands, so the lease may have expired since. */
  @Override
  public byte[] query(byte[] lock) {
    Lease lease = leases.get(new String(lock, UTF_8));
    return (lease == null ? "free" : lease.owner() + " until " + lease.expires()).getBytes(UTF_8);
  }

  @Override
  public Optional<SnapshotWriter> captureSnapshot() {
    List<Lease> copy = List.copyOf(leases.values());
    return Optional.of(out -> write(copy, out));
  }

  @Override
  public void writeSnapshot(OutputStream out) throws IOException {
    write(leases.values(), out);
  }

  private static void write(Collection<Lease> all, OutputStream out) throws IOException {
    DataOutputStream data = new DataOutputStream(out);
    data.writeInt(all.size());
    for (Lease lease : all) {
      data.writeUTF(lease.lock());
      data.writeUTF(lease.owner());
      data.writeLong(lease.token());
      data.writeLong(lease.expires().toEpochMilli());
    }
  }

  @Override
  public void restore(InputStream in) throws IOException {
    DataInputStream data = new DataInputStream(in);
    leases.clear();
    byExpiry.clear();
    for (int left = data.readInt(); left > 0; left--) {
      add(
          new Lease(
              data.readUTF(),
              data.readUTF(),
              data.readLong(),
              Instant.ofEpochMilli(data.readLong())));
    }
  }
}
