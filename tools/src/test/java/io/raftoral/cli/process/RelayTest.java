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
  private static final int TIMEOUT_MS = 30_000;

  /**
   * How long to wait for data that must not arrive. A slow machine can hide a leak, but cannot fail
   * the test.
   */
  private static final int SILENCE_MS = 50;

  private final NodePartitions partitions = new NodePartitions();
  private final ServerSocket serverSocket =
      new ServerSocket(0, 8, InetAddress.getLoopbackAddress());
  private final Relay relay = new Relay("n1", serverSocket.getLocalPort(), partitions);
  private final List<Socket> sockets = new ArrayList<>();

  RelayTest() throws IOException {
    serverSocket.setSoTimeout(TIMEOUT_MS);
  }

  @AfterEach
  void closeAll() throws IOException {
    relay.close();
    serverSocket.close();
    for (Socket socket : sockets) {
      socket.close();
    }
  }

  @ParameterizedTest(name = "{0} is {1}")
  @CsvSource({
    // partitioned node, kind, whether n2's data reaches n1, whether n1's data reaches n2
    "n1, CANNOT_RECEIVE,        false, true",
    "n1, CANNOT_SEND,        true,  false",
    "n1, UNREACHABLE, false, false",
    "n2, CANNOT_RECEIVE,        true,  false",
    "n2, CANNOT_SEND,        false, true",
    "n2, UNREACHABLE, true,  true",
    "n3, CANNOT_SEND,        true,  true"
  })
  void aOneWayPartitionDelaysTrafficUntilItIsHealed(
      String node, LinkCut cut, boolean callerCanSend, boolean callerCanReceive)
      throws IOException {
    Socket caller = connect(greeting("n2"));
    Socket accepted = accept(greeting("n2"));

    partitions.cut(node, cut);
    caller.getOutputStream().write(1);
    accepted.getOutputStream().write(2);
    assertArrives(callerCanSend, accepted, 1);
    assertArrives(callerCanReceive, caller, 2);

    partitions.heal(node);
    assertArrives(!callerCanSend, accepted, 1);
    assertArrives(!callerCanReceive, caller, 2);
  }

  @Test
  void aNewConnectionFromAPartitionedNodeWaitsWhileOthersPass() throws IOException {
    partitions.cut("n2", LinkCut.CANNOT_SEND);
    connect(greeting("n2"));
    connect(greeting("n3"));
    accept(greeting("n3"));

    partitions.heal("n2");
    accept(greeting("n2"));
  }

  @Test
  void aPartitionAlsoDelaysAConnectionClose() throws IOException {
    Socket caller = connect(greeting("n2"));
    Socket accepted = accept(greeting("n2"));

    partitions.cut("n2", LinkCut.CANNOT_SEND);
    caller.close();
    assertArrives(false, accepted, -1);

    partitions.heal("n2");
    assertArrives(true, accepted, -1);
  }

  @Test
  void anotherProtocolPassesUnchanged() throws IOException {
    byte[] request = "GET /metrics HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
    connect(request);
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

  private Socket connect(byte[] initialBytes) throws IOException {
    String address = relay.address();
    Socket caller =
        new Socket(
            InetAddress.getLoopbackAddress(),
            Integer.parseInt(address.substring(address.indexOf(':') + 1)));
    sockets.add(caller);
    caller.getOutputStream().write(initialBytes);
    return caller;
  }

  private Socket accept(byte[] initialBytes) throws IOException {
    Socket accepted = serverSocket.accept();
    sockets.add(accepted);
    accepted.setSoTimeout(TIMEOUT_MS);
    assertThat(accepted.getInputStream().readNBytes(initialBytes.length)).isEqualTo(initialBytes);
    return accepted;
  }

  private static void assertArrives(boolean arrives, Socket receiver, int value)
      throws IOException {
    receiver.setSoTimeout(arrives ? TIMEOUT_MS : SILENCE_MS);
    if (arrives) {
      assertThat(receiver.getInputStream().read()).isEqualTo(value);
    } else {
      assertThatThrownBy(() -> receiver.getInputStream().read())
          .isInstanceOf(SocketTimeoutException.class);
    }
  }
}
