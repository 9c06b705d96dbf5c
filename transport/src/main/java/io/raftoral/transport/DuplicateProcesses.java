package io.raftoral.transport;

import io.raftoral.proto.v1.CloseCode;
import io.raftoral.proto.v1.Hello;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides which process is a member when several claim to be, such as a staging node that has
 * production's peer list or a copy of its disk (decision 0114).
 *
 * <ol>
 *   <li>The process that this node reaches when it dials the member is admitted.
 *   <li>Any other process is refused while a responsive or newer one is connected.
 *   <li>A process that is known to have run concurrently with the member stays refused, so that it
 *       cannot take over during the member's restart. It keeps a {@link DuplicateMark}.
 * </ol>
 *
 * <p>Modified on the node's event loop, and read by any thread.
 */
final class DuplicateProcesses {
  /** A duplicate retries every second, so it is presumed stopped after this long. */
  private static final long RECENT_NS = TimeUnit.SECONDS.toNanos(5);

  /** The last frames of a stopped process may be read just after its successor's Hello. */
  private static final long MIN_OVERLAP_NS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final int MAX_REMEMBERED = 64;

  private record ProcessId(long node, long incarnation) {
    ProcessId(Hello hello) {
      this(hello.getNodeId(), hello.getIncarnation());
    }
  }

  /** A refused process. {@code member} was the member's connection at {@code firstNs}. */
  private record Refusal(
      @Nullable InboundConnection member, long firstNs, long lastNs, String reason) {
    boolean provesOverlap() {
      return member != null && member.lastFrameNs() - firstNs > MIN_OVERLAP_NS;
    }
  }

  private final Map<ProcessId, Refusal> refusals = new ConcurrentHashMap<>();

  /**
   * Throws unless the sender of {@code hello} may act as the member that it names.
   *
   * @param source the sender's address
   * @param member the member's current inbound connection
   * @param reached whether dialing the member leads to the sender
   * @param marked whether the sender has a {@link DuplicateMark} that this node honours
   */
  void check(
      Hello hello,
      String source,
      @Nullable InboundConnection member,
      boolean reached,
      boolean marked)
      throws ProtocolException {
    ProcessId process = new ProcessId(hello);
    Refusal earlier = refusals.get(process);
    boolean overlapped = earlier != null && earlier.provesOverlap();
    boolean contested =
        member != null
            && member.incarnation() != process.incarnation
            && (member.isResponsive() || member.incarnation() > process.incarnation);
    if (reached || !(contested || overlapped || marked)) {
      refusals.remove(process);
      return;
    }
    String reason = describe(hello.getNodeName(), source, contested ? member : null);
    long nowNs = System.nanoTime();
    refusals.put(
        process,
        earlier != null && (overlapped || Objects.equals(earlier.member, member))
            ? new Refusal(earlier.member, earlier.firstNs, nowNs, reason)
            : new Refusal(member, nowNs, nowNs, reason));
    if (refusals.size() > MAX_REMEMBERED) {
      refusals
          .values()
          .remove(
              Collections.min(
                  refusals.values(), Comparator.comparingLong(each -> each.lastNs - nowNs)));
    }
    throw new ProtocolException(
        overlapped && !hello.getDuplicate()
            ? CloseCode.CLOSE_CODE_PROVEN_DUPLICATE
            : CloseCode.CLOSE_CODE_DUPLICATE_NODE,
        reason);
  }

  private static String describe(String name, String source, @Nullable InboundConnection member) {
    return (member == null ? name + " is not connected" : name + " runs at " + member.origin())
        + ", and a second process at "
        + source
        + " also claims to be "
        + name
        + ": its settings or its data directory were probably copied. Stop the process that does not"
        + " belong to this cluster, and keep its directory. If the member has moved, run `raftoral"
        + " cluster move` (updateAddress) with its new address";
  }

  /** Throws if the process that once sent {@code hello} has been refused since. */
  void checkNotRefused(Hello hello) throws ProtocolException {
    Refusal refusal = refusals.isEmpty() ? null : refusals.get(new ProcessId(hello));
    if (refusal != null) {
      throw new ProtocolException(CloseCode.CLOSE_CODE_DUPLICATE_NODE, refusal.reason);
    }
  }

  /** Describes, for operators, the processes that were refused recently. */
  List<String> recent() {
    long nowNs = System.nanoTime();
    return refusals.values().stream()
        .filter(each -> nowNs - each.lastNs < RECENT_NS)
        .map(Refusal::reason)
        .distinct()
        .toList();
  }
}
