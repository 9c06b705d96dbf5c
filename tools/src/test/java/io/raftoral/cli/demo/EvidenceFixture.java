package io.raftoral.cli.demo;

import io.raftoral.examples.orders.Order;
import io.raftoral.examples.orders.OrderReceipt;
import io.raftoral.examples.orders.OrderStatus;
import io.raftoral.examples.service.MemoryLedger;
import io.raftoral.examples.service.ServiceCall;
import io.raftoral.workflow.NodeStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A synthetic successful demo run, into which tests inject errors. n1 leads in term 2 until it is
 * killed at 500 ms, and n2 leads in term 3 from 600 ms. Order A is shipped, with its charge
 * repeated after the kill. Order B is refused.
 */
final class EvidenceFixture {
  private static final String PREFIX = "demo/";

  final List<Order> orders = new ArrayList<>();
  final Map<String, OrderOutcome> ends = new TreeMap<>();
  final List<MemoryLedger.Entry> calls = new ArrayList<>();
  final List<LeaderPeriod> periods = new ArrayList<>();
  final List<String> lost = new ArrayList<>();
  final List<String> problems = new ArrayList<>();
  final List<NodeStatus> statuses = new ArrayList<>();
  long failoverMs = 120;
  boolean restarted = true;

  EvidenceFixture() {
    orders.add(new Order("A", "Zákazník č. 02", "Teapot", 1, 1, 0, false, 0, null));
    orders.add(new Order("B", "顧客 三号", "Pen", 1, 1, 0, true, 0, null));
    ends.put(
        "A", new OrderOutcome.Receipt(new OrderReceipt("A", OrderStatus.SHIPPED, "P", "T", "")));
    ends.put(
        "B",
        new OrderOutcome.Receipt(
            new OrderReceipt("B", OrderStatus.CANCELLED, null, null, "refused")));
    periods.add(new LeaderPeriod("n1", 2, nanos(100), nanos(500), true));
    periods.add(new LeaderPeriod("n2", 3, nanos(600), LeaderPeriod.OPEN, false));
    call("A", "reserve-stock", "A/1", "n1", 2, 200);
    call("A", "charge-payment", "A/3", "n1", 2, 490);
    call("A", "charge-payment", "A/3", "n2", 3, 610);
    call("A", "ship-parcel", "A/5", "n2", 3, 620);
    call("B", "reserve-stock", "B/1", "n1", 2, 210);
    call("B", "charge-payment", "B/3", "n1", 2, 220);
    call("B", "release-stock", "B/4", "n2", 3, 630);
    for (String node : DemoCluster.NAMES) {
      statuses.add(status(node, 10, "abcd"));
    }
  }

  void call(String order, String step, String key, String node, long term, long atMs) {
    boolean effective =
        calls.stream().noneMatch(entry -> entry.call().idempotencyKey().equals(key));
    calls.add(
        new MemoryLedger.Entry(
            new ServiceCall(PREFIX + order, step, 1, key, term, node), nanos(atMs), effective));
  }

  Evidence evidence() {
    DemoObserver.Kill kill = new DemoObserver.Kill("n1", 2, nanos(500), 7, Map.of());
    return new Evidence(
        orders,
        PREFIX,
        ends,
        calls,
        periods,
        kill,
        failoverMs < 0 ? Optional.empty() : Optional.of(nanos(failoverMs)),
        false,
        List.of(PREFIX + "A", PREFIX + "B"),
        restarted ? Optional.of(new Evidence.Restart(7, 4, 9, nanos(50))) : Optional.empty(),
        12,
        lost,
        statuses,
        problems,
        0,
        nanos(1_000));
  }

  static NodeStatus status(String node, long index, String digest) {
    return new NodeStatus(
        node,
        "127.0.0.1:1",
        true,
        "follower",
        3,
        "n2",
        false,
        index,
        index,
        index,
        digest,
        0,
        2,
        -1,
        List.of(),
        null,
        0,
        null,
        0,
        0,
        List.of(),
        null);
  }

  static NodeStatus unreachable(String node) {
    return new NodeStatus(
        node,
        "127.0.0.1:1",
        false,
        "",
        0,
        null,
        false,
        0,
        0,
        0,
        "",
        0,
        0,
        -1,
        List.of(),
        null,
        0,
        null,
        0,
        0,
        List.of(),
        null);
  }

  private static long nanos(long ms) {
    return ms * 1_000_000;
  }
}
