package com.example.libraries;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/** Finds unused loopback ports. */
final class Addresses {
  private Addresses() {}

  static List<String> free(int count) throws IOException {
    if (count == 0) {
      return new ArrayList<>();
    }
    // Each socket stays open until all ports are chosen, so that they differ.
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      List<String> addresses = free(count - 1);
      addresses.add("127.0.0.1:" + socket.getLocalPort());
      return addresses;
    }
  }
}
