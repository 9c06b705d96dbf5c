package io.raftoral.transport;

import io.raftoral.proto.v1.CloseCode;
import io.raftoral.proto.v1.Hello;
import io.raftoral.proto.v1.Member;
import io.raftoral.proto.v1.Role;
import io.raftoral.proto.v1.Welcome;
import io.raftoral.transport.tls.CertificateIdentity;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Builds and validates handshake messages, without I/O. The dialing side sends a {@link Hello}, and
 * the accepting side responds with a {@link Welcome}. A failed check throws an exception, whose
 * reason both sides log.
 */
public final class Handshake {
  /** The protocol versions that this code speaks. */
  static final int MIN_VERSION = 1;

  static final int MAX_VERSION = 1;

  /** A Hello that lists more members is rejected. */
  private static final int MAX_MEMBERS = 1_024;

  private static final int MAX_NAME_CHARS = 256;

  private Handshake() {}

  /** Returns the Hello with which this node dials a member. */
  public static Hello peerHello(
      TransportConfig self,
      int listenPort,
      SortedMap<Long, PeerAddress> peers,
      long target,
      String targetName) {
    Hello.Builder hello =
        Hello.newBuilder()
            .setMinVersion(MIN_VERSION)
            .setMaxVersion(MAX_VERSION)
            .setRole(Role.ROLE_PEER)
            .setCluster(self.cluster())
            .setNodeName(self.node())
            .setNodeId(self.nodeId())
            .setIncarnation(self.incarnation())
            .setTargetId(target)
            .setTargetName(targetName)
            .setOrigin(self.origin())
            .setListenPort(listenPort);
    if (!peers.containsKey(self.nodeId())) {
      hello.addMembers(Member.newBuilder().setId(self.nodeId()).setName(self.node()));
    }
    peers.forEach((id, peer) ->
        hello.addMembers(
            Member.newBuilder()
                .setId(id)
                .setName(peer.name())
                .setHost(peer.host())
                .setPort(peer.port())));
    return hello.build();
  }

  static Hello clientHello(String cluster, String client) {
    return Hello.newBuilder()
        .setMinVersion(MIN_VERSION)
        .setMaxVersion(MAX_VERSION)
        .setRole(Role.ROLE_CLIENT)
        .setCluster(cluster)
        .setNodeName(client)
        .build();
  }

  static Welcome welcome(TransportConfig self) {
    return Welcome.newBuilder()
        .setVersion(MAX_VERSION)
        .setCluster(self.cluster())
        .setNodeName(self.node())
        .setNodeId(self.nodeId())
        .setIncarnation(self.incarnation())
        .setMaxFrameBytes(self.limits().link().maxFrameBytes())
        .setMaxBodyBytes(self.limits().requests().maxBodyBytes())
        .setOrigin(self.origin())
        .build();
  }

  /**
   * Reports a peer's Hello to {@code observer}, and checks it.
   *
   * @param sourceHost the address from which the connection came
   */
  public static void receiveHello(
      Hello hello,
      String sourceHost,
      TransportConfig self,
      SortedMap<Long, PeerAddress> peers,
      HandshakeObserver observer)
      throws ProtocolException {
    boolean otherInitialMembers =
        hello.getHasLog()
            && hello.getInitialMembers() != 0
            && hello.getInitialMembers() != observer.initialMemberCount();
    if (hello.getRole() == Role.ROLE_PEER
        && hello.getCluster().equals(self.cluster())
        && hello.getTargetName().equals(self.node())
        && hello.getMembersCount() <= MAX_MEMBERS) {
      observer.helloReceived(describe(hello, sourceHost, otherInitialMembers));
    }
    try {
      checkHello(hello, self, peers);
    } catch (ProtocolException refusal) {
      if (refusal.code() == CloseCode.CLOSE_CODE_UNKNOWN_NODE && observer.isEmpty()) {
        // This node has no log yet, so the sender may be a member. Report overload, which peers of
        // every release retry promptly.
        throw new ProtocolException(
            CloseCode.CLOSE_CODE_OVERLOADED,
            self.node() + " has no data and does not know " + hello.getNodeName() + " yet");
      }
      throw refusal;
    }
    if (otherInitialMembers && observer.isEmpty()) {
      // This node would apply the log to the wrong first membership, and diverge.
      throw new ProtocolException(
          CloseCode.CLOSE_CODE_OVERLOADED,
          self.node()
              + " has no data, and its peers are not the initial members: move its directory aside, and start it with join");
    }
  }

  private static HandshakeObserver.PeerHello describe(
      Hello hello, String sourceHost, boolean otherInitialMembers) throws ProtocolException {
    checkName(hello.getNodeName());
    checkName(hello.getOrigin());
    Map<Long, String> members = new TreeMap<>();
    Set<NetworkAddress> addresses = new LinkedHashSet<>();
    for (Member member : hello.getMembersList()) {
      checkName(member.getName());
      if (members.put(member.getId(), member.getName()) == null
          && member.getId() == hello.getNodeId()) {
        checkName(member.getHost());
        addresses.add(new NetworkAddress(member.getHost(), member.getPort()));
      }
    }
    addresses.add(new NetworkAddress(sourceHost, hello.getListenPort()));
    addresses.removeIf(
        address -> address.host().isEmpty() || address.port() < 1 || address.port() > 65_535);
    return new HandshakeObserver.PeerHello(
        hello.getNodeName(),
        hello.getOrigin(),
        members,
        List.copyOf(addresses),
        hello.getHasLog(),
        otherInitialMembers);
  }

  /** Validates a Hello on the accepting side. */
  static void checkHello(Hello hello, TransportConfig self, SortedMap<Long, PeerAddress> peers)
      throws ProtocolException {
    if (hello.getMinVersion() > MAX_VERSION || hello.getMaxVersion() < MIN_VERSION) {
      throw new ProtocolException(
          CloseCode.CLOSE_CODE_VERSION,
          "speaks protocol versions "
              + hello.getMinVersion()
              + " to "
              + hello.getMaxVersion()
              + "; "
              + self.node()
              + " speaks "
              + MIN_VERSION
              + " to "
              + MAX_VERSION);
    }
    checkName(hello.getNodeName());
    checkName(hello.getCluster());
    switch (hello.getRole()) {
      case ROLE_CLIENT -> {
        if (!hello.getCluster().isEmpty()) {
          checkCluster(hello.getCluster(), self.cluster());
        }
        if (hello.getNodeId() != 0) {
          // An unknown node is let in, because that is how a removed member learns of its removal.
          // Its name may have been reused since.
          if (peers.containsKey(hello.getNodeId())) {
            checkMember(hello.getNodeId(), hello.getNodeName(), self, peers);
          }
          checkName(hello.getOrigin());
          checkOrigin(hello.getNodeName(), hello.getOrigin(), self);
        }
      }
      case ROLE_PEER -> {
        checkCluster(hello.getCluster(), self.cluster());
        checkPeer(hello, self, peers);
        checkName(hello.getOrigin());
        checkOrigin(hello.getNodeName(), hello.getOrigin(), self);
      }
      case ROLE_UNSPECIFIED, UNRECOGNIZED ->
          throw ProtocolException.malformed("a Hello of unknown role");
    }
  }

  private static void checkPeer(
      Hello hello, TransportConfig self, SortedMap<Long, PeerAddress> peers)
      throws ProtocolException {
    String sender = hello.getNodeName() + " (id " + hello.getNodeId() + ")";
    if (hello.getNodeId() == self.nodeId()) {
      if (hello.getIncarnation() == self.incarnation() && hello.getNodeName().equals(self.node())) {
        throw new ProtocolException(
            CloseCode.CLOSE_CODE_SELF,
            "node " + sender + " connected to itself: a peer's address leads back to it");
      }
      throw new ProtocolException(
          CloseCode.CLOSE_CODE_DUPLICATE_NODE,
          "another node claims to be " + sender + ", which is this node's id");
    }
    PeerAddress knownPeer = peers.get(hello.getNodeId());
    if (knownPeer == null) {
      throw new ProtocolException(
          CloseCode.CLOSE_CODE_UNKNOWN_NODE,
          "node "
              + sender
              + " is not a member of cluster '"
              + self.cluster()
              + "' according to "
              + self.node());
    }
    checkMember(hello.getNodeId(), hello.getNodeName(), self, peers);
    if (hello.getTargetId() != self.nodeId() || !hello.getTargetName().equals(self.node())) {
      throw new ProtocolException(
          CloseCode.CLOSE_CODE_WRONG_NODE,
          "node "
              + sender
              + " expects "
              + hello.getTargetName()
              + " (id "
              + hello.getTargetId()
              + ") but this is "
              + self.node()
              + " (id "
              + self.nodeId()
              + ")");
    }
    if (hello.getMembersCount() > MAX_MEMBERS) {
      throw ProtocolException.malformed("a Hello with " + hello.getMembersCount() + " members");
    }
    for (Member member : hello.getMembersList()) {
      checkMember(member.getId(), member.getName(), self, peers);
    }
  }

  /** Checks that both sides agree on the name and ID of a member that both know. */
  private static void checkMember(
      long id, String name, TransportConfig self, SortedMap<Long, PeerAddress> peers)
      throws ProtocolException {
    checkName(name);
    PeerAddress knownPeer = peers.get(id);
    String localName =
        id == self.nodeId() ? self.node() : knownPeer == null ? "" : knownPeer.name();
    if (!localName.isEmpty() && !localName.equals(name)) {
      throw new ProtocolException(
          CloseCode.CLOSE_CODE_WRONG_NODE,
          "id "
              + id
              + " is '"
              + name
              + "' there and '"
              + localName
              + "' on "
              + self.node()
              + ": the nodes were started with different member lists");
    }
    for (var peer : peers.entrySet()) {
      if (peer.getValue().name().equals(name) && peer.getKey() != id) {
        throw new ProtocolException(
            CloseCode.CLOSE_CODE_WRONG_NODE,
            "'"
                + name
                + "' has id "
                + id
                + " there and "
                + peer.getKey()
                + " on "
                + self.node()
                + ": the nodes were started with different member lists");
      }
    }
  }

  /**
   * Checks the certificate of the accepting side, before anything is sent to it.
   *
   * @param cluster the expected cluster name, empty for any
   * @param name the expected node name, empty for any
   */
  static void checkServerCertificate(CertificateIdentity identity, String cluster, String name)
      throws ProtocolException {
    boolean isExpectedNode =
        identity.role() == CertificateIdentity.Role.NODE
            && (cluster.isEmpty() || identity.cluster().equals(cluster))
            && (name.isEmpty() || identity.name().equals(name));
    if (!isExpectedNode) {
      throw new ProtocolException(
          CloseCode.CLOSE_CODE_CERTIFICATE,
          "the certificate belongs to "
              + identity
              + ", expected "
              + (name.isEmpty() ? "a node" : "node " + name)
              + (cluster.isEmpty() ? "" : " of cluster '" + cluster + "'"));
    }
  }

  /** Checks that the identity claimed in the Hello matches the certificate. */
  static void checkHelloCertificate(CertificateIdentity identity, Hello hello, TransportConfig self)
      throws ProtocolException {
    boolean peer = hello.getRole() == Role.ROLE_PEER || hello.getNodeId() != 0;
    boolean authorized =
        identity.cluster().equals(self.cluster())
            && (!peer
                || identity.role() == CertificateIdentity.Role.NODE
                    && identity.name().equals(hello.getNodeName()));
    if (!authorized) {
      throw new ProtocolException(
          CloseCode.CLOSE_CODE_CERTIFICATE,
          "the certificate belongs to "
              + identity
              + " and does not authorize connecting as "
              + (peer ? "node " + hello.getNodeName() : "a client")
              + " of cluster '"
              + self.cluster()
              + "'");
    }
  }

  /** Checks that the identity claimed in the Welcome matches the certificate. */
  static void checkWelcomeCertificate(CertificateIdentity identity, Welcome welcome)
      throws ProtocolException {
    if (!identity.equals(claimedIdentity(welcome))) {
      throw new ProtocolException(
          CloseCode.CLOSE_CODE_CERTIFICATE,
          "the certificate belongs to "
              + identity
              + ", but "
              + welcome.getNodeName()
              + " of cluster '"
              + welcome.getCluster()
              + "' answered");
    }
  }

  private static @Nullable CertificateIdentity claimedIdentity(Welcome welcome) {
    try {
      return CertificateIdentity.node(welcome.getCluster(), welcome.getNodeName());
    } catch (IllegalArgumentException e) {
      // A name that no certificate can have.
      return null;
    }
  }

  /** Checks that the Welcome comes from the peer that was dialed. */
  static void checkPeerWelcome(
      Welcome welcome, TransportConfig self, long target, String targetName)
      throws ProtocolException {
    checkVersion(welcome);
    checkCluster(welcome.getCluster(), self.cluster());
    if (welcome.getNodeId() != target || !welcome.getNodeName().equals(targetName)) {
      throw new ProtocolException(
          CloseCode.CLOSE_CODE_WRONG_NODE,
          "wanted "
              + targetName
              + " (id "
              + target
              + ") but "
              + welcome.getNodeName()
              + " (id "
              + welcome.getNodeId()
              + ") answered");
    }
    checkOrigin(welcome.getNodeName(), welcome.getOrigin(), self);
  }

  /**
   * Checks a Welcome that a client received. A stale or wrong address can lead to another member,
   * so the node must be the Hello's target, if there is one.
   */
  static void checkClientWelcome(Welcome welcome, Hello hello) throws ProtocolException {
    checkVersion(welcome);
    if (!hello.getCluster().isEmpty()) {
      checkCluster(welcome.getCluster(), hello.getCluster());
    }
    String target = hello.getTargetName();
    if (!target.isEmpty() && !target.equals(welcome.getNodeName())) {
      throw new ProtocolException(
          CloseCode.CLOSE_CODE_WRONG_NODE,
          "wanted " + target + " but " + welcome.getNodeName() + " answered");
    }
  }

  private static void checkVersion(Welcome welcome) throws ProtocolException {
    if (welcome.getVersion() < MIN_VERSION || welcome.getVersion() > MAX_VERSION) {
      throw new ProtocolException(
          CloseCode.CLOSE_CODE_VERSION,
          welcome.getNodeName() + " chose protocol version " + welcome.getVersion());
    }
  }

  private static void checkCluster(String theirs, String ours) throws ProtocolException {
    if (!theirs.equals(ours)) {
      throw new ProtocolException(
          CloseCode.CLOSE_CODE_WRONG_CLUSTER,
          "belongs to cluster '" + theirs + "', expected '" + ours + "'");
    }
  }

  /**
   * Rejects a node with a different backup origin. A node that was left out of a restore has a log
   * that conflicts with those of the restored nodes.
   */
  private static void checkOrigin(String node, String theirs, TransportConfig self)
      throws ProtocolException {
    if (!theirs.equals(self.origin())) {
      throw new ProtocolException(
          CloseCode.CLOSE_CODE_WRONG_CLUSTER,
          node
              + " of cluster '"
              + self.cluster()
              + "' "
              + describeOrigin(theirs)
              + ", but "
              + self.node()
              + " "
              + describeOrigin(self.origin())
              + ". If the cluster that you want has a leader, take the node that is not in it, move its directory aside, and start"
              + " it with join and an empty directory. Restore all nodes alike only to discard every write since the backup");
    }
  }

  private static String describeOrigin(String origin) {
    return origin.isEmpty()
        ? "was not restored from a backup"
        : "was restored from backup " + origin;
  }

  private static void checkName(String name) throws ProtocolException {
    if (name.length() > MAX_NAME_CHARS || name.chars().anyMatch(Character::isISOControl)) {
      throw ProtocolException.malformed("a name that is too long or has control characters");
    }
  }
}
