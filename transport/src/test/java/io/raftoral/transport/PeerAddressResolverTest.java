package io.raftoral.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PeerAddressResolverTest {
  private static final InetAddress HERE = InetAddress.getLoopbackAddress();

  private static List<String> attempts(PeerAddressResolver of, int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> LogText.address(of.next(i, true).join().address()))
        .toList();
  }

  @Test
  void triesConfiguredThenLastSeenThenReportedAddresses() {
    PeerAddressResolver node = new PeerAddressResolver("127.0.0.9", 1);
    assertThat(attempts(node, 2)).containsExactly("127.0.0.9:1", "127.0.0.9:1");
    node.cameFrom(HERE, 2);
    node.toldAt("127.0.0.9", 1);
    node.toldAt("127.0.0.8", 3);
    node.toldAt("127.0.0.8", 3);
    assertThat(attempts(node, 5))
        .containsExactly("127.0.0.9:1", "127.0.0.1:1", "127.0.0.1:2", "127.0.0.8:3", "127.0.0.9:1");
  }

  @Test
  void ignoresReportedAddressesOnceTheConfiguredOneHasResponded() {
    PeerAddressResolver node = new PeerAddressResolver("127.0.0.1", 1);
    node.toldAt("127.0.0.8", 3);
    node.reachedAt(new InetSocketAddress(HERE, 1));
    node.lost();
    assertThat(attempts(node, 3)).containsExactly("127.0.0.1:1", "127.0.0.1:1", "127.0.0.1:1");
  }

  @Test
  void retriesTheConfiguredAddressOnceBeforeAcceptingAnother() {
    PeerAddressResolver node = new PeerAddressResolver("127.0.0.1", 1);
    InetSocketAddress other = new InetSocketAddress(HERE, 2);
    assertThat(node.staysAt(other)).isFalse();
    assertThat(node.staysAt(other)).isTrue();
    node.reachedAt(new InetSocketAddress(HERE, 1));
    assertThat(node.staysAt(other)).isFalse();
  }

  @Test
  void limitsTheNumberOfReportedAddresses() {
    PeerAddressResolver node = new PeerAddressResolver("127.0.0.9", 1);
    IntStream.range(10, 100).forEach(port -> node.toldAt("127.0.0.1", port));
    assertThat(attempts(node, 6))
        .containsExactly(
            "127.0.0.9:1",
            "127.0.0.1:96",
            "127.0.0.1:97",
            "127.0.0.1:98",
            "127.0.0.1:99",
            "127.0.0.9:1");
  }

  @Test
  void reportsACorrectionOnlyForAWrongPortOrIpAddress() {
    PeerAddressResolver node = new PeerAddressResolver("127.0.0.1", 1);
    node.reachedAt(new InetSocketAddress(HERE, 2));
    assertThat(node.correction()).isEqualTo("127.0.0.1:2");
    node.reachedAt(new InetSocketAddress(HERE, 1));
    assertThat(node.correction()).isNull();
    PeerAddressResolver other = new PeerAddressResolver("127.0.0.9", 1);
    other.reachedAt(new InetSocketAddress(HERE, 1));
    assertThat(other.correction()).isEqualTo("127.0.0.1:1");
  }

  /** After a node moves, its host name resolves to the old address for a while. */
  @Test
  void reportsAWrongHostNameOnlyAfterASecondLookup() {
    InetSocketAddress found = new InetSocketAddress(HERE, 1);
    PeerAddressResolver misspelt = new PeerAddressResolver("no-such-host.invalid", 1);
    misspelt.reachedAt(found);
    assertThat(misspelt.correction()).isNull();
    misspelt.compareName(found);
    assertThat(misspelt.correction()).isEqualTo("127.0.0.1:1");
    PeerAddressResolver right = new PeerAddressResolver("localhost", 1);
    right.reachedAt(found);
    right.compareName(found);
    assertThat(right.correction()).isNull();
  }
}
