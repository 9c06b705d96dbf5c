package io.raftoral.raft.driver;

import io.raftoral.raft.RaftConfig;
import io.raftoral.raft.RawNode;
import io.raftoral.raft.RoleName;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.ChecksumMessage.Kind;
import io.raftoral.raft.driver.LogChecksum.Summary;
import io.raftoral.raft.message.Message;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Compares this member's {@link LogChecksum} with that of each member from which it receives
 * messages, and thereby learns how far they have applied the log. Confined to the driver's loop.
 *
 * <p>Raft assumes that a disk never goes back in time. If node 2 returns from an old copy and
 * elects a leader with the lagging node 3, they commit other entries than node 1 has, possibly in
 * the same term. Raft's consistency check then sees no difference:
 *
 * <pre>
 * node 1          7@1 a   8@2 blank   9@2 b
 * nodes 2 and 3   7@1 a   8@2 blank   9@2 c   10@2 d
 * </pre>
 *
 * <ol>
 *   <li>Members whose checksums conflict ignore each other's Raft messages.
 *   <li>A member stops when a leader has kept its quorum while ignoring it. One side of a fork
 *       therefore always survives.
 *   <li>A follower accepts a read index or a snapshot from a new leader only after they have
 *       compared the entries that it already had. Replication and elections never wait.
 * </ol>
 */
final class ChecksumExchange {
  private final long group;
  private final DriverContext driver;
  private final RaftConfig config;
  private final RawNode core;
  private final StateMachine machine;
  private final Persistence persistence;
  private final Compaction compaction;
  private final Map<Long, PeerState> peers = new ConcurrentSkipListMap<>();

  /** The last log index at the latest role change or reconnection to the leader. */
  private long inheritedIndex;

  private static final class PeerState {
    long requestTick = Long.MIN_VALUE / 2;
    long appliedIndex;
    long comparedIndex;
    boolean conflicts;
    long conflictTick;
    boolean inSync;
    volatile long applyLag;
  }

  ChecksumExchange(
      long group,
      DriverContext driver,
      RaftConfig config,
      RawNode core,
      StateMachine machine,
      Persistence persistence,
      Compaction compaction) {
    this.group = group;
    this.driver = driver;
    this.config = config;
    this.core = core;
    this.machine = machine;
    this.persistence = persistence;
    this.compaction = compaction;
    inheritedIndex = persistence.lastIndex();
  }

  /** Returns whether the message is for Raft, and its sender is not known to have diverged. */
  boolean admit(Message message) {
    if (machine.checksum() == null) {
      return true;
    }
    long from = message.from();
    PeerState peer = peer(from);
    ChecksumMessage received = ChecksumMessage.decode(message);
    if (received != null && received.kind() != Kind.REQUEST) {
      handleResponse(from, peer, received);
      return false;
    }
    if (received != null) {
      respond(from, peer, received);
    }
    request(from, peer, peer.inSync ? config.electionTicks() : config.heartbeatTicks());
    return received == null && !peer.conflicts;
  }

  /**
   * Returns whether the entries up to {@code index} and the commit index may be taken for the
   * leader's. If not, requests a comparison.
   */
  boolean verify(long leader, long index) {
    if (leader == driver.node || machine.checksum() == null) {
      return true;
    }
    PeerState peer = peer(leader);
    if (peer.conflicts || peer.comparedIndex >= inheritedIndex) {
      return !peer.conflicts;
    }
    long required = Math.min(inheritedIndex, Math.max(index, core.status().commit()));
    if (summary().index() < required) {
      return false;
    }
    if (peer.comparedIndex >= required || checksum().isEmpty()) {
      return true;
    }
    request(leader, peer, 1);
    return false;
  }

  /** Requires new comparisons, because the leader may be another process now. */
  void reset() {
    inheritedIndex = core.status().lastIndex();
    peers.values().removeIf(peer -> !peer.conflicts);
    peers.values().forEach(peer -> peer.conflictTick = core.ticks());
  }

  /**
   * Assumes that a member that was disconnected has to replay its log, until it reports otherwise.
   */
  void disconnected(long node) {
    PeerState peer = peers.get(node);
    if (peer != null) {
      peer.applyLag = Math.max(peer.applyLag, peer.appliedIndex);
      peer.appliedIndex = 0;
      peer.inSync = false;
    }
  }

  long appliedIndex(long node) {
    return peer(node).appliedIndex;
  }

  /** See {@link Group#applyLag}. May be called on any thread. */
  long applyLag(long node) {
    PeerState peer = peers.get(node);
    return peer == null ? 0 : peer.applyLag;
  }

  private PeerState peer(long node) {
    return peers.computeIfAbsent(node, key -> new PeerState());
  }

  private LogChecksum checksum() {
    return Objects.requireNonNull(machine.checksum());
  }

  private Summary summary() {
    LogChecksum checksum = checksum();
    return checksum.isEmpty()
        ? new Summary(compaction.appliedIndex(), 0, 0, 0)
        : checksum.summary();
  }

  private void request(long node, PeerState peer, int intervalTicks) {
    if (core.ticks() - peer.requestTick >= intervalTicks
        && (peer.conflicts || !checksum().isEmpty())) {
      peer.requestTick = core.ticks();
      Summary own = summary();
      send(node, Kind.REQUEST, false, own, own);
    }
  }

  private void respond(long node, PeerState peer, ChecksumMessage request) {
    // Read first, so that the response claims no more than was compared.
    Summary own = summary();
    boolean conflict = conflicts(request);
    // A request cannot end a conflict, because the member that is behind may be unable to see it.
    update(node, peer, request.sender(), conflict || peer.conflicts);
    // A leader without a quorum steps down within two election timeouts.
    boolean excluded =
        peer.conflicts
            && core.ticks() - peer.conflictTick > 2L * config.electionTicks()
            && config.checkQuorum()
            && core.status().role() == RoleName.LEADER;
    send(node, conflict ? Kind.CONFLICT : Kind.NO_CONFLICT, excluded, own, request.sender());
  }

  private void handleResponse(long node, PeerState peer, ChecksumMessage response) {
    Summary requested = response.requester();
    if (requested.index() > summary().index() || checksum().conflictsWith(requested)) {
      return; // The request is from an earlier process.
    }
    boolean conflict = response.kind() == Kind.CONFLICT || conflicts(response);
    if (conflict && response.excluded()) {
      throw new DriverException(
          describeConflict(node, response.sender())
              + " That node leads a quorum, which lacks writes that this node has. To save them, start this node isolated from the others and take a backup."
              + " To rejoin the cluster, move its directory aside and start "
              + driver.host.nodeName(driver.node)
              + " with an empty data directory");
    }
    update(node, peer, response.sender(), conflict);
    peer.comparedIndex =
        conflict
            ? 0
            : Math.max(peer.comparedIndex, Math.min(requested.index(), response.sender().index()));
  }

  private boolean conflicts(ChecksumMessage message) {
    // The core has its own rules for logs of different bootstraps.
    if (message.bootstrapId() != persistence.exactBootstrapId()) {
      return false;
    }
    // A leader has every entry that was committed up to its term.
    Status status = core.status();
    return checksum().conflictsWith(message.sender())
        || status.role() == RoleName.LEADER
            && message.term() <= status.term()
            && message.sender().index() > status.lastIndex();
  }

  private void update(long node, PeerState peer, Summary reported, boolean conflict) {
    if (conflict && !peer.conflicts) {
      peer.conflictTick = core.ticks();
      driver.host.warn(
          describeConflict(node, reported)
              + " The two ignore each other, and one stops when the other leads a quorum");
    }
    long lag = summary().index() - reported.index();
    peer.conflicts = conflict;
    peer.appliedIndex = reported.index();
    peer.applyLag = Math.max(0, lag);
    peer.inSync = !conflict && lag == 0 && reported.index() >= inheritedIndex;
  }

  private String describeConflict(long node, Summary reported) {
    return "the committed log of this node (applied index "
        + summary().index()
        + ") has diverged from that of "
        + driver.host.nodeName(node)
        + " (applied index "
        + reported.index()
        + "). A member's disk has lost acknowledged writes, or was restored from an old copy such as a volume snapshot.";
  }

  private void send(long node, Kind kind, boolean excluded, Summary own, Summary requester) {
    driver.send(
        group,
        List.of(
            new ChecksumMessage(
                    kind, excluded, core.term(), persistence.exactBootstrapId(), own, requester)
                .encode(driver.node, node)));
  }
}
