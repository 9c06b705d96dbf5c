package io.raftoral.simulation.bootstrap;

import io.raftoral.proto.v1.CloseCode;
import io.raftoral.raft.driver.Transport;
import io.raftoral.raft.message.Message;
import io.raftoral.simulation.world.World.EventKind;
import io.raftoral.storage.Identity;
import io.raftoral.transport.Handshake;
import io.raftoral.transport.NetworkAddress;
import io.raftoral.transport.PeerAddress;
import io.raftoral.transport.ProtocolException;
import io.raftoral.transport.TransportConfig;
import io.raftoral.transport.TransportLimits;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The simulated transport of a {@link BootstrapProcess}. It models connections and reconnect
 * backoff, and runs the production handshake on each connection attempt.
 */
final class DialingTransport implements Transport {
  private static final long REDIAL_MS = TransportLimits.defaults().admission().reconnectMaxMs();
  private static final long MAX_UNKNOWN_NODE_PAUSE_MS = 60_000;

  private final BootstrapCluster cluster;
  private final BootstrapProcess owner;
  private final TransportConfig config;
  private final Map<Long, ModeledLink> links = new TreeMap<>();
  private SortedMap<Long, PeerAddress> peers = new TreeMap<>();

  DialingTransport(
      BootstrapCluster cluster, BootstrapProcess owner, Identity self, NetworkAddress address) {
    this.cluster = cluster;
    this.owner = owner;
    config =
        TransportConfig.of(
                self.cluster(), self.node(), self.nodeId(), address.host(), address.port(), peers)
            .withOrigin(self.origin())
            .withIncarnation(cluster.world.nowNanos());
  }

  void updatePeers(SortedMap<Long, PeerAddress> changed) {
    peers = changed;
    links.values().removeIf(link -> !link.address.equals(changed.get(link.id)));
    changed.forEach((id, address) -> {
      if (id != config.nodeId() && !links.containsKey(id)) {
        ModeledLink link = new ModeledLink(id, address);
        links.put(id, link);
        owner.schedule(1, link::keepDialing);
      }
    });
  }

  @Override
  public void send(long group, List<Message> messages) {
    for (Message message : messages) {
      ModeledLink link = links.get(message.to());
      BootstrapProcess receiver = link == null ? null : link.connected();
      if (link != null && receiver != null) {
        cluster.messages++;
        link.arrivalNanos =
            Math.max(link.arrivalNanos, owner.nanoTime())
                + 1
                + cluster.random.exponential(1_000_000);
        receiver.after(
            link.arrivalNanos - owner.nanoTime(),
            EventKind.DELIVER,
            () -> receiver.receive(message));
      }
    }
  }

  private final class ModeledLink {
    final long id;
    final PeerAddress address;
    long arrivalNanos;
    private long pauseMs = REDIAL_MS;
    private @Nullable BootstrapProcess remote;

    ModeledLink(long id, PeerAddress address) {
      this.id = id;
      this.address = address;
    }

    @Nullable BootstrapProcess connected() {
      if (remote != null
          && !(remote.isAlive() && remote.transport.peers.containsKey(config.nodeId()))) {
        remote = null;
        owner.schedule(0, () -> owner.driver.unreachable(id));
      }
      return remote;
    }

    void keepDialing() {
      if (equals(links.get(id))) {
        dial();
        owner.schedule(cluster.random.between(pauseMs / 2, pauseMs), this::keepDialing);
      }
    }

    private void dial() {
      long previousMs = pauseMs;
      pauseMs = REDIAL_MS;
      BootstrapProcess target = cluster.listeningOn(address.port());
      if (connected() != null || target == null) {
        return;
      }
      DialingTransport other = target.transport;
      try {
        Handshake.receiveHello(
            Handshake.peerHello(config, config.listenPort(), peers, id, address.name()).toBuilder()
                .setHasLog(!owner.guard.isEmpty())
                .setInitialMembers(owner.guard.initialMemberCount())
                .build(),
            config.listenHost(),
            other.config,
            other.peers,
            target.guard);
        remote = target;
        target.schedule(1, Objects.requireNonNull(other.links.get(config.nodeId()))::dial);
      } catch (ProtocolException refusal) {
        if (refusal.code() == CloseCode.CLOSE_CODE_UNKNOWN_NODE) {
          pauseMs = Math.min(MAX_UNKNOWN_NODE_PAUSE_MS, 2 * previousMs);
          owner.guard.refusedAsUnknown(address);
        }
      }
    }
  }
}
