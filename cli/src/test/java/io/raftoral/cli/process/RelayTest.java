package io.raftoral.cli.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.proto.v1.FrameType;
import io.raftoral.proto.v1.Hello;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests a relay that forwards other nodes' connections to n1. */
class RelayTest {
  private static final int PATIENCE_MS = 30_000;

  /**
   * How long to wait for data that must not arrive. A slow machine can hide a leak, but cannot fail
   * the test.
   */
  private static final int SILENCE_MS = 50;

  private final CutNodes cuts = new CutNodes();
  private final ServerSocket port = new ServerSocket(0, 8, InetAddress.getLoopbackAddress());
  private final Relay relay = new Relay("n1", port.getLocalPort(), cuts);
  private final List<Socket> sockets = new ArrayList<>();

  RelayTest() throws IOException {
    port.setSoTimeout(PATIENCE_MS);
  }

  @AfterEach
  void closeAll() throws IOException {
    relay.close();
    port.close();
    for (Socket socket : sockets) {
      socket.close();
    }
  }

  @ParameterizedTest(name = "{0} is {1}")
  @CsvSource({
    // partitioned node, kind, whether n2's data reaches n1, whether n1's data reaches n2
    "n1, DEAF,        false, true",
    "n1, MUTE,        true,  false",
    "n1, UNREACHABLE, false, false",
    "n2, DEAF,        true,  false",
    "n2, MUTE,        false, true",
    "n2, UNREACHABLE, true,  true",
    "n3, MUTE,        true,  true"
  })
  void aOneWayPartitionDelaysTrafficUntilItIsHealed(
      String node, LinkCut cut, boolean callerIsHeard, boolean callerHears) throws IOException {
    Socket caller = call(greeting("n2"));
    Socket called = accept(greeting("n2"));

    cuts.cut(node, cut);
    caller.getOutputStream().write(1);
    called.getOutputStream().write(2);
    assertArrives(callerIsHeard, called, 1);
    assertArrives(callerHears, caller, 2);

    cuts.heal(node);
    assertArrives(!callerIsHeard, called, 1);
    assertArrives(!callerHears, caller, 2);
  }

  @Test
  void aNewConnectionFromAPartitionedNodeWaitsWhileOthersPass() throws IOException {
    cuts.cut("n2", LinkCut.MUTE);
    call(greeting("n2"));
    call(greeting("n3"));
    accept(greeting("n3"));

    cuts.heal("n2");
    accept(greeting("n2"));
  }

  @Test
  void aPartitionAlsoDelaysAConnectionClose() throws IOException {
    Socket caller = call(greeting("n2"));
    Socket called = accept(greeting("n2"));

    cuts.cut("n2", LinkCut.MUTE);
    caller.close();
    assertArrives(false, called, -1);

    cuts.heal("n2");
    assertArrives(true, called, -1);
  }

  @Test
  void anotherProtocolPassesUnchanged() throws IOException {
    byte[] request = "GET /metrics HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
    call(request);
    accept(request);
  }

  /** Builds the handshake in transport/README.md, without the checksum, which a relay ignores. */
  private static byte[] greeting(String node) {
    byte[] hello = Hello.newBuilder().setNodeName(node).build().toByteArray();
    return ByteBuffer.allocate(17 + hello.length)
        .put("RAFTORAL".getBytes(StandardCharsets.US_ASCII))
        .putInt(1 + hello.length)
        .putInt(0)
        .put((byte) FrameType.FRAME_TYPE_HELLO.getNumber())
        .put(hello)
        .array();
  }

  private Socket call(byte[] first) throws IOException {
    String address = relay.address();
    Socket caller =
        new Socket(
            InetAddress.getLoopbackAddress(),
            Integer.parseInt(address.substring(address.indexOf(':') + 1)));
    sockets.add(caller);
    caller.getOutputStream().write(first);
    return caller;
  }

  private Socket accept(byte[] first) throws IOException {
    Socket called = port.accept();
    sockets.add(called);
    called.setSoTimeout(PATIENCE_MS);
    assertThat(called.getInputStream().readNBytes(first.length)).isEqualTo(first);
    return called;
  }

  private static void assertArrives(boolean arrives, Socket at, int value) throws IOException {
    at.setSoTimeout(arrives ? PATIENCE_MS : SILENCE_MS);
    if (arrives) {
      assertThat(at.getInputStream().read()).isEqualTo(value);
    } else {
      assertThatThrownBy(() -> at.getInputStream().read())
          .isInstanceOf(SocketTimeoutException.class);
    }
  }
}
