package com.example.locks;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.server.CommandContext;
import io.raftoral.simulation.linearizability.Model;
import io.raftoral.simulation.server.ServerStep;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Specifies the lock service independently of {@link LockTable}, without snapshots or indexes. */
final class LockModel implements Model<Map<String, LockModel.Lease>, ServerStep, byte[]> {
  record Lease(String owner, long token, Instant expires) {}

  @Override
  public Map<String, Lease> initial() {
    return Map.of();
  }

  @Override
  public Optional<Map<String, Lease>> step(
      Map<String, Lease> before, ServerStep request, byte[] output) {
    Map<String, Lease> after = new HashMap<>(before);
    String response = new String(output, UTF_8).replaceFirst("^error: .*", "error");
    return execute(after, request).equals(response) ? Optional.of(after) : Optional.empty();
  }

  @Override
  public Map<String, Lease> stepUnknown(Map<String, Lease> before, ServerStep request) {
    Map<String, Lease> after = new HashMap<>(before);
    execute(after, request);
    return after;
  }

  @Override
  public String describe(ServerStep request, byte[] output) {
    return request + " -> " + (output == null ? "unknown" : new String(output, UTF_8));
  }

  private static String execute(Map<String, Lease> leases, ServerStep request) {
    String[] words = new String(request.payload(), UTF_8).split(" ");
    if (request.isRead()) {
      Lease lease = leases.get(words[0]);
      return lease == null ? "free" : lease.owner() + " until " + lease.expires();
    }
    CommandContext context = request.context().orElseThrow();
    leases.values().removeIf(lease -> !lease.expires().isAfter(context.time()));
    if (words.length < 3) {
      return "error";
    }
    Lease held = leases.get(words[1]);
    Instant expires = context.time().plusMillis(words.length > 3 ? Long.parseLong(words[3]) : 0);
    if (words[0].equals("acquire")) {
      leases.putIfAbsent(words[1], new Lease(words[2], context.sequence(), expires));
      return held == null ? "granted " + context.sequence() : "held by " + held.owner();
    }
    if (held == null || held.token() != Long.parseLong(words[2])) {
      return "lost";
    }
    if (words[0].equals("renew")) {
      leases.put(words[1], new Lease(held.owner(), held.token(), expires));
      return "renewed";
    }
    leases.remove(words[1]);
    return "released";
  }
}
