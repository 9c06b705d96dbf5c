package io.raftoral.transport;

import io.raftoral.proto.MessageKind;
import io.raftoral.proto.v1.CloseCode;
import io.raftoral.proto.v1.RequestRefused;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The transport's cumulative counters and current gauges. Thread-safe. */
public final class TransportStats {

  /** Why an outgoing Raft message was dropped. */
  enum Drop {
    /** There is no connection to the peer at present. */
    NOT_CONNECTED,
    /** The peer's queue is full. */
    QUEUE_FULL,
    /** The message exceeds the size limit. */
    TOO_LARGE,
    /** The recipient is not a member. */
    UNKNOWN_NODE,
    /** The sender is another node, whose request the core relays to a newer leader. */
    RELAYED,
    /** The connection broke while the message waited. */
    CONNECTION_LOST,
    /** The transport is closed or was not started. */
    CLOSED
  }

  /** TLS failures that are not caused by a certificate, so renewing certificates would not help. */
  enum TlsFailure {
    /** One side speaks TLS, and the other does not. */
    PLAINTEXT,
    /** The other side uses another TLS version, or sent a malformed handshake. */
    TLS_HANDSHAKE
  }

  /** One counter for each constant of an enum. */
  static final class Tally<E extends Enum<E>> {
    /** Filled once and never changed again, so that any thread may read it. */
    private final Map<E, LongAdder> counts;

    private Tally(Class<E> type) {
      counts = new EnumMap<>(type);
      for (E value : type.getEnumConstants()) {
        counts.put(value, new LongAdder());
      }
    }

    void add(E value, long count) {
      Objects.requireNonNull(counts.get(value)).add(count);
    }

    /** Returns the nonzero counts, keyed by names such as "heartbeat" or "queue_full". */
    private SortedMap<String, Long> countsByName() {
      SortedMap<String, Long> countsByName = new TreeMap<>();
      counts.forEach((value, adder) -> {
        long count = adder.sum();
        if (count > 0) {
          countsByName.put(name(value), count);
        }
      });
      return countsByName;
    }
  }

  final Tally<MessageKind> messagesSent = new Tally<>(MessageKind.class);
  final Tally<MessageKind> messagesReceived = new Tally<>(MessageKind.class);
  final Tally<Drop> messagesDropped = new Tally<>(Drop.class);
  private final Tally<CloseCode> connectionsRefused = new Tally<>(CloseCode.class);
  private final Tally<TlsFailure> tlsFailures = new Tally<>(TlsFailure.class);
  final Tally<RequestRefused.Code> requestsRefused = new Tally<>(RequestRefused.Code.class);
  private final LongAdder framesSent = new LongAdder();
  private final LongAdder framesReceived = new LongAdder();
  private final LongAdder bytesSent = new LongAdder();
  private final LongAdder bytesReceived = new LongAdder();
  private final LongSupplier queuedBytes;
  final LongAdder requestsServed = new LongAdder();
  final AtomicInteger requestsOutstanding = new AtomicInteger();
  final AtomicInteger outboundLinks = new AtomicInteger();
  final AtomicInteger inboundPeers = new AtomicInteger();
  final AtomicInteger congestedPeers = new AtomicInteger();
  final AtomicInteger clients = new AtomicInteger();

  /**
   * Creates zeroed statistics.
   *
   * @param queuedBytes supplies the current size of the send queues
   */
  TransportStats(LongSupplier queuedBytes) {
    this.queuedBytes = queuedBytes;
  }

  void frameSent(long bytes) {
    framesSent.increment();
    bytesSent.add(bytes);
  }

  void frameReceived(long bytes) {
    framesReceived.increment();
    bytesReceived.add(bytes);
  }

  /** Counts a rejected or terminated connection, and returns the name of its cause. */
  String refused(CloseCode code, @Nullable TlsFailure tls) {
    if (tls == null) {
      connectionsRefused.add(code, 1);
      return name(code);
    }
    tlsFailures.add(tls, 1);
    return name(tls);
  }

  /** Raft messages written to a connection, by kind. */
  public SortedMap<String, Long> messagesSent() {
    return messagesSent.countsByName();
  }

  /** Raft messages handed to the receiver, by kind. */
  public SortedMap<String, Long> messagesReceived() {
    return messagesReceived.countsByName();
  }

  /** Raft messages that were not sent, by cause. */
  public SortedMap<String, Long> messagesDropped() {
    return messagesDropped.countsByName();
  }

  /** Connections that were rejected or terminated, by cause. */
  public SortedMap<String, Long> connectionsRefused() {
    SortedMap<String, Long> refused = connectionsRefused.countsByName();
    refused.putAll(tlsFailures.countsByName());
    return refused;
  }

  /** Requests that were not served, by cause. */
  public SortedMap<String, Long> requestsRefused() {
    return requestsRefused.countsByName();
  }

  /** Requests answered. */
  public long requestsServed() {
    return requestsServed.sum();
  }

  /** The number of requests currently in flight. */
  public long requestsOutstanding() {
    return requestsOutstanding.get();
  }

  /** Bytes of frames written, before TLS. */
  public long bytesSent() {
    return bytesSent.sum();
  }

  /** Bytes of frames read, after TLS. */
  public long bytesReceived() {
    return bytesReceived.sum();
  }

  /** Frames written. */
  public long framesSent() {
    return framesSent.sum();
  }

  /** Frames read. */
  public long framesReceived() {
    return framesReceived.sum();
  }

  /** The number of established outbound peer connections. */
  public int outboundLinks() {
    return outboundLinks.get();
  }

  /** The number of established inbound peer connections. */
  public int inboundPeers() {
    return inboundPeers.get();
  }

  /** The number of open client connections. */
  public int clients() {
    return clients.get();
  }

  /** Bytes of messages that wait to be sent now, over all peers. */
  public long queuedBytes() {
    return queuedBytes.getAsLong();
  }

  /** The number of peers whose appends are currently paused by backpressure. */
  public int congestedPeers() {
    return congestedPeers.get();
  }

  /** Every name that {@link #messagesSent} and {@link #messagesReceived} may have. */
  public static List<String> messageKinds() {
    return names(MessageKind.values());
  }

  /** Every name that {@link #messagesDropped} may have. */
  public static List<String> dropCauses() {
    return names(Drop.values());
  }

  /** Every name that {@link #connectionsRefused} may have. */
  public static List<String> connectionRefusals() {
    return Stream.concat(names(CloseCode.values()).stream(), names(TlsFailure.values()).stream())
        .toList();
  }

  /** Every name that {@link #requestsRefused} may have. */
  public static List<String> requestRefusals() {
    return names(RequestRefused.Code.values());
  }

  private static List<String> names(Enum<?>[] values) {
    return Arrays.stream(values)
        .filter(
            value -> !value.name().equals("UNRECOGNIZED") && !value.name().endsWith("UNSPECIFIED"))
        .map(TransportStats::name)
        .toList();
  }

  static String name(Enum<?> value) {
    String name = value.name();
    String shortName =
        name.startsWith("CLOSE_CODE_") ? name.substring("CLOSE_CODE_".length()) : name;
    shortName = shortName.startsWith("CODE_") ? shortName.substring("CODE_".length()) : shortName;
    return shortName.toLowerCase(Locale.ROOT);
  }
}
