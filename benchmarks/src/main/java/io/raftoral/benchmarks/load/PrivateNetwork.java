package io.raftoral.benchmarks.load;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Simulates hosts with Linux network namespaces, connected by a router that can delay packets. */
public final class PrivateNetwork implements AutoCloseable {
  private final String prefix;
  private final int hosts;
  private final Map<Integer, InjectedDelay> delays = new HashMap<>();
  private final List<ChildProcess> delayProcesses = new ArrayList<>();

  private PrivateNetwork(ProcessHandle creator, int hosts) {
    prefix = "rb" + creator.pid() % 100_000 + "-";
    this.hosts = hosts;
  }

  /**
   * Creates a network whose hosts are numbered from 1.
   *
   * @throws IOException if namespaces are unsupported, or this user may not create them
   */
  public static PrivateNetwork of(int hosts) throws IOException {
    PrivateNetwork network = new PrivateNetwork(ProcessHandle.current(), hosts);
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

  /** Returns the network that this process's parent has created, and will close. */
  public static PrivateNetwork ofParent(int hosts) {
    return new PrivateNetwork(ProcessHandle.current().parent().orElseThrow(), hosts);
  }

  private void build() throws IOException {
    String router = prefix + 0;
    ip("netns", "add", router);
    ip("netns", "exec", router, "sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward");
    onRouter("link set lo up");
    onRouter("rule add priority 100 iif lo lookup main");
    for (int host = 1; host <= hosts; host++) {
      String name = prefix + host;
      String gateway = gateway(host);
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

  /** Returns the router's address on a host's link. Every host can reach it. */
  public String gateway(int host) {
    return "10.231." + host + ".1";
  }

  /** Returns the prefix that runs a command on the router, whose own packets are never delayed. */
  public List<String> routerLauncher() {
    // "ip netns exec" would hide the cgroup file system.
    return List.of("nsenter", "--net=/var/run/netns/" + prefix + 0);
  }

  /** Wraps a command so that it runs on the given host. */
  public List<String> wrap(int host, List<String> command) {
    List<String> all = new ArrayList<>(List.of("ip", "netns", "exec", prefix + host));
    all.addAll(command);
    return all;
  }

  /**
   * Delays each packet from or to a host. A packet between two delayed hosts is delayed only once.
   *
   * @param directory for the files of the {@link InjectedDelay}
   */
  public void delayLinks(int host, int oneWayMs, Path directory)
      throws IOException, InterruptedException {
    String device = "delay" + host;
    InjectedDelay delay = delays.get(host);
    if (delay == null) {
      delay = new InjectedDelay(directory);
      delays.put(host, delay);
      delayProcesses.add(
          ChildProcess.start(
              device, directory, new ProcessBuilder(wrap(0, delay.packetCommand(device)))));
      delayProcesses.getLast().awaitOutput("ready");
      // Packets return from the device with their original source, and then take the normal route.
      ip(
          "netns",
          "exec",
          prefix + 0,
          "sh",
          "-c",
          "echo 0 | tee /proc/sys/net/ipv4/conf/*/rp_filter");
      onRouter("link set " + device + " up");
      onRouter("rule add priority 100 iif " + device + " lookup main");
      onRouter("route add default dev " + device + " table " + host);
    }
    delay.set(oneWayMs);
    onRouter("rule flush table " + host);
    if (oneWayMs > 0) {
      onRouter("rule add priority 200 from " + address(host) + " lookup " + host);
      onRouter("rule add priority 200 to " + address(host) + " lookup " + host);
    }
  }

  private void onRouter(String arguments) throws IOException {
    ip(("-n " + prefix + "0 " + arguments).split(" ", -1));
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
    delayProcesses.forEach(ChildProcess::close);
    for (int host = 0; host <= hosts; host++) {
      try {
        ip("netns", "delete", prefix + host);
      } catch (IOException absent) {
        // The setup failed before creating this namespace.
      }
    }
  }
}
