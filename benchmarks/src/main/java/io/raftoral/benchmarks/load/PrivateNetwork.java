package io.raftoral.benchmarks.load;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Simulates hosts with Linux network namespaces, connected by a router that can drop packets. */
public final class PrivateNetwork implements AutoCloseable {
  private final String prefix;
  private final int hosts;

  private PrivateNetwork(String prefix, int hosts) {
    this.prefix = prefix;
    this.hosts = hosts;
  }

  /**
   * Creates a network whose hosts are numbered from 1.
   *
   * @throws IOException if namespaces are unsupported, or this user may not create them
   */
  public static PrivateNetwork of(int hosts) throws IOException {
    PrivateNetwork network =
        new PrivateNetwork("rb" + ProcessHandle.current().pid() % 100_000 + "-", hosts);
    boolean complete = false;
    try {
      network.build();
      complete = true;
      return network;
    } finally {
      if (!complete) {
        network.close();
      }
    }
  }

  private void build() throws IOException {
    String router = prefix + 0;
    ip("netns", "add", router);
    ip("netns", "exec", router, "sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward");
    for (int host = 1; host <= hosts; host++) {
      String name = prefix + host;
      String gateway = "10.231." + host + ".1";
      ip("netns", "add", name);
      ip(
          "link",
          "add",
          "to" + host,
          "netns",
          router,
          "type",
          "veth",
          "peer",
          "name",
          "eth0",
          "netns",
          name);
      ip("-n", router, "address", "add", gateway + "/24", "dev", "to" + host);
      ip("-n", router, "link", "set", "to" + host, "up");
      ip("-n", name, "address", "add", address(host) + "/24", "dev", "eth0");
      ip("-n", name, "link", "set", "lo", "up");
      ip("-n", name, "link", "set", "eth0", "up");
      ip("-n", name, "route", "add", "default", "via", gateway);
    }
  }

  /** Returns the IP address of a host. */
  public String address(int host) {
    return "10.231." + host + ".2";
  }

  /** Wraps a command so that it runs on the given host. */
  public List<String> wrap(int host, List<String> command) {
    List<String> all = new ArrayList<>(List.of("ip", "netns", "exec", prefix + host));
    all.addAll(command);
    return all;
  }

  /** Starts or stops dropping the packets from one host to another. */
  public void dropPackets(int from, int to, boolean drop) throws IOException {
    ip(
        "-n",
        prefix + 0,
        "rule",
        drop ? "add" : "delete",
        "from",
        address(from),
        "to",
        address(to),
        "blackhole");
  }

  private static void ip(String... arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of("ip"));
    command.addAll(List.of(arguments));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output =
        new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
    if (process.onExit().join().exitValue() != 0) {
      throw new IOException(String.join(" ", command) + ": " + output);
    }
  }

  /** Deletes the namespaces. Their processes must have exited. */
  @Override
  public void close() throws IOException {
    for (int host = 0; host <= hosts; host++) {
      try {
        ip("netns", "delete", prefix + host);
      } catch (IOException absent) {
        // The setup failed before creating this namespace.
      }
    }
  }
}
