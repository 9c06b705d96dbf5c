package io.raftoral.node;

import io.raftoral.proto.Roster;
import io.raftoral.transport.NetworkAddress;
import io.raftoral.transport.PeerAddress;
import io.raftoral.transport.tls.CertificateIdentity;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** The names and addresses of the members, as this node knows them. Thread-safe. */
public class MemberTable {
  private final String cluster;
  private final String origin;
  private final long self;
  private final Map<String, NetworkAddress> addresses;
  private volatile Map<String, NetworkAddress> overrides = Map.of();

  /** The roster without this node's address settings. */
  private volatile Roster replicated;

  /** The roster with this node's address settings applied. It is replaced, never modified. */
  private volatile Roster roster;

  private volatile SortedMap<Long, ClusterMember> byId;

  /** The address at which a member actually responds, if it differs from the configured one. */
  private volatile LongFunction<@Nullable String> corrections = id -> null;

  /** The bound port, which matters if port 0 was configured. */
  private volatile int ownPort;

  private volatile boolean loopbackOnly;

  /**
   * Creates the table.
   *
   * @param origin the backup that the cluster was restored from, empty if none
   * @param self this node's ID
   * @param addresses this node's peer list. It overrides the roster's addresses of initial members
   *     that have not been moved
   */
  public MemberTable(
      String cluster,
      String origin,
      long self,
      Map<String, NetworkAddress> addresses,
      Roster roster) {
    this.cluster = cluster;
    this.origin = origin;
    this.self = self;
    this.addresses = addresses;
    replicated = roster;
    this.roster = withOverrides(roster);
    byId = byId(this.roster);
  }

  /**
   * Overrides the addresses of any members, by name. Must be called before the transport is
   * created.
   */
  public synchronized void overrideAddresses(Map<String, NetworkAddress> byName) {
    overrides = Map.copyOf(byName);
    update(replicated);
  }

  private @Nullable NetworkAddress configuredAddress(Roster.Node node) {
    // The initial members have the IDs 1 to n.
    boolean inPeerList = node.id() <= addresses.size() && !node.moved();
    return inPeerList && !overrides.containsKey(node.name())
        ? addresses.get(node.name())
        : overrides.get(node.name());
  }

  private Roster withOverrides(Roster from) {
    return new Roster(
        from.revision(),
        from.nodes().stream()
            .map(node -> {
              NetworkAddress configured = configuredAddress(node);
              return configured == null
                  ? node
                  : new Roster.Node(
                      node.id(), node.name(), configured.toString(), node.standing(), node.moved());
            })
            .toList());
  }

  /** Records that the transport may contact only loopback addresses. */
  void restrictToLoopback() {
    loopbackOnly = true;
  }

  /** Returns whether the transport would accept {@code address} as a peer. */
  boolean mayContact(NetworkAddress address) {
    return !loopbackOnly || address.isLoopbackLiteral();
  }

  /** Returns the cluster name. */
  public String cluster() {
    return cluster;
  }

  /** The backup that the cluster was restored from, empty if none. */
  public String origin() {
    return origin;
  }

  /** Returns this node. */
  public ClusterMember self() {
    return member(self);
  }

  /** Returns whether {@code member} is this node. */
  public boolean isSelf(ClusterMember member) {
    return member.id() == self;
  }

  /** Records the bound port, which replaces a port 0 in this node's address. */
  public synchronized void listensOn(int port) {
    ownPort = port;
    byId = byId(roster);
  }

  /**
   * Sets the source of address corrections: it returns where a member responds if its configured
   * address is wrong.
   */
  public void corrections(LongFunction<@Nullable String> found) {
    corrections = found;
  }

  /** Returns an operator warning for each member whose configured address is wrong. */
  public List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    for (ClusterMember member : all()) {
      String found = corrections.apply(member.id());
      if (found != null) {
        String problem =
            member.name() + " is not reachable at " + member.address() + ", but at " + found;
        warnings.add(
            overrides.containsKey(member.name())
                ? problem + ": correct this node's address overrides and restart it"
                : roster.node(member.id()).map(this::configuredAddress).isPresent()
                    ? problem + ": correct this node's peer list and restart it"
                    : problem
                        + ", though it was added with the first address: correct it with `raftoral cluster move`");
      }
    }
    return warnings;
  }

  /** Replaces the roster. */
  public synchronized void update(Roster changed) {
    replicated = changed;
    roster = withOverrides(changed);
    byId = byId(roster);
  }

  /** Returns the roster, with the address overrides applied. */
  public Roster roster() {
    return roster;
  }

  /**
   * Returns the roster for a linearizable response. This table may hold a newer roster than {@code
   * applied}, fetched from another node; such a roster is unconfirmed and is not returned.
   */
  public Roster confirmedRoster(Roster applied) {
    Roster current = roster;
    return current.revision() == applied.revision() ? current : withOverrides(applied);
  }

  /** Returns the roster without the address overrides, for storing it. */
  public Roster replicatedRoster() {
    return replicated;
  }

  private SortedMap<Long, ClusterMember> byId(Roster from) {
    SortedMap<Long, ClusterMember> members = new TreeMap<>();
    for (Roster.Node node : from.nodes()) {
      // This node knows its own name even when it is no member any more.
      if (node.standing() != Roster.Standing.REMOVED || node.id() == self) {
        NetworkAddress address = NetworkAddress.parse(node.name(), node.address());
        boolean usesEphemeralPort = node.id() == self && address.port() == 0;
        members.put(
            node.id(),
            new ClusterMember(
                node.id(),
                node.name(),
                usesEphemeralPort ? new NetworkAddress(address.host(), ownPort) : address));
      }
    }
    return Collections.unmodifiableSortedMap(members);
  }

  /** Returns all members in ID order. */
  public Iterable<ClusterMember> all() {
    return byId.values();
  }

  /** Returns the members' addresses for the transport. */
  public SortedMap<Long, PeerAddress> peers() {
    SortedMap<Long, PeerAddress> peers = new TreeMap<>();
    for (ClusterMember member : all()) {
      NetworkAddress address = member.address();
      // Only a node that is alone may have port 0, and it connects to no other.
      // A removed node may share its name with its successor.
      if (address.port() != 0 && roster.latestId(member.name()) == member.id()) {
        peers.put(member.id(), new PeerAddress(member.name(), address.host(), address.port()));
      }
    }
    return peers;
  }

  /** Name of a node, null if none has this id. */
  public @Nullable String nameOf(long id) {
    ClusterMember member = byId.get(id);
    return member == null ? null : member.name();
  }

  /** Address of a node, empty if none has this id. */
  public String addressOf(long id) {
    String found = corrections.apply(id);
    if (found != null) {
      return found;
    }
    ClusterMember member = byId.get(id);
    return member == null ? "" : member.address().toString();
  }

  /** Returns whether a certificate belongs to the current member called {@code name}. */
  public boolean isMember(CertificateIdentity asker, @Nullable String name) {
    return asker.role() == CertificateIdentity.Role.NODE
        && asker.name().equals(name)
        && byId.values().stream().anyMatch(member -> member.name().equals(name));
  }

  private ClusterMember member(long id) {
    ClusterMember member = byId.get(id);
    if (member == null) {
      throw new IllegalStateException("no member has id " + id);
    }
    return member;
  }
}
