package io.raftoral.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests the order in which a peer's addresses are dialed, and when its configured address is
 * reported as wrong.
 */
class PeerAddressResolverTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  private static List<String> attempts(PeerAddressResolver addressResolver, int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> LogText.address(addressResolver.next(i, true).join().address()))
        .toList();
  }

  @Test
  void triesConfiguredThenLastSeenThenReportedAddresses() {
    PeerAddressResolver resolver = new PeerAddressResolver("127.0.0.9", 1);
    assertThat(attempts(resolver, 2)).containsExactly("127.0.0.9:1", "127.0.0.9:1");
    resolver.recordSourceAddress(LOOPBACK, 2);
    resolver.recordReportedAddress("127.0.0.9", 1);
    resolver.recordReportedAddress("127.0.0.8", 3);
    resolver.recordReportedAddress("127.0.0.8", 3);
    assertThat(attempts(resolver, 5))
        .containsExactly("127.0.0.9:1", "127.0.0.1:1", "127.0.0.1:2", "127.0.0.8:3", "127.0.0.9:1");
  }

  @Test
  void ignoresReportedAddressesOnceTheConfiguredOneHasResponded() {
    PeerAddressResolver resolver = new PeerAddressResolver("127.0.0.1", 1);
    resolver.recordReportedAddress("127.0.0.8", 3);
    resolver.recordConnected(new InetSocketAddress(LOOPBACK, 1));
    resolver.recordDisconnected();
    assertThat(attempts(resolver, 3)).containsExactly("127.0.0.1:1", "127.0.0.1:1", "127.0.0.1:1");
  }

  @Test
  void retriesTheConfiguredAddressOnceBeforeAcceptingAnother() {
    PeerAddressResolver resolver = new PeerAddressResolver("127.0.0.1", 1);
    InetSocketAddress other = new InetSocketAddress(LOOPBACK, 2);
    assertThat(resolver.shouldKeepConnection(other)).isFalse();
    assertThat(resolver.shouldKeepConnection(other)).isTrue();
    resolver.recordConnected(new InetSocketAddress(LOOPBACK, 1));
    assertThat(resolver.shouldKeepConnection(other)).isFalse();
  }

  @Test
  void limitsTheNumberOfReportedAddresses() {
    PeerAddressResolver resolver = new PeerAddressResolver("127.0.0.9", 1);
    IntStream.range(10, 100).forEach(port -> resolver.recordReportedAddress("127.0.0.1", port));
    assertThat(attempts(resolver, 6))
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
    PeerAddressResolver resolver = new PeerAddressResolver("127.0.0.1", 1);
    resolver.recordConnected(new InetSocketAddress(LOOPBACK, 2));
    assertThat(resolver.correction()).isEqualTo("127.0.0.1:2");
    resolver.recordConnected(new InetSocketAddress(LOOPBACK, 1));
    assertThat(resolver.correction()).isNull();
    PeerAddressResolver other = new PeerAddressResolver("127.0.0.9", 1);
    other.recordConnected(new InetSocketAddress(LOOPBACK, 1));
    assertThat(other.correction()).isEqualTo("127.0.0.1:1");
  }

  /** After a node moves, its host name resolves to the old address for a while. */
  @Test
  void reportsAWrongHostNameOnlyAfterASecondLookup() {
    InetSocketAddress actualAddress = new InetSocketAddress(LOOPBACK, 1);
    PeerAddressResolver wrongNameResolver = new PeerAddressResolver("no-such-host.invalid", 1);
    wrongNameResolver.recordConnected(actualAddress);
    assertThat(wrongNameResolver.correction()).isNull();
    wrongNameResolver.recheckHostName(actualAddress);
    assertThat(wrongNameResolver.correction()).isEqualTo("127.0.0.1:1");
    PeerAddressResolver correctNameResolver = new PeerAddressResolver("localhost", 1);
    correctNameResolver.recordConnected(actualAddress);
    correctNameResolver.recheckHostName(actualAddress);
    assertThat(correctNameResolver.correction()).isNull();
  }
}
