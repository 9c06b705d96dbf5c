package io.raftoral.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.cli.text.Screen;
import io.raftoral.examples.orders.Order;
import io.raftoral.examples.orders.OrderReceipt;
import io.raftoral.examples.orders.OrderStatus;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReportTest {
  private final EvidenceFixture fixture = new EvidenceFixture();

  @Test
  void aGoodRunEndsWithOk() {
    List<String> lines = report(100, false);

    assertThat(lines.getLast()).isEqualTo("demo: ok");
    assertThat(lines)
        .contains(
            "order  customer        case     outcome    expected   reserve  charge  release  ship",
            "A      Zákazník č. 02  plain    shipped    shipped          1  1 of 2        -     1",
            "B      顧客 三号       refused  cancelled  cancelled        1       1        1     -",
            "charge-payment                2         2           3         1",
            "n1, killed  0.10 s to 0.50 s        2             4       4         0      0",
            "failover        120 ms from the kill of n1 to the next checkpoint of its orders",
            "restart         n1 recovered its log up to index 7 and its state up to 4",
            "                replayed the rest of the log, and caught up to index 9 in 50 ms",
            "checkpoints     12 committed; 7 of them before the kill, none lost",
            "owners          no node executed an order after another had taken it over");
    assertThat(String.join("", lines)).doesNotContain("\033");
  }

  @Test
  void aBadRunSaysWhatWentWrong() {
    fixture.ends.put("B", new OrderOutcome.Problem("no end in time"));
    fixture.statuses.set(2, EvidenceFixture.status("n3", 10, "ffff"));

    List<String> lines = report(100, false);

    assertThat(lines.getLast()).isEqualTo("demo: failed");
    assertThat(lines)
        .contains(
            "What went wrong:",
            "  - order B: no end in time",
            "  - the replicated states differ: n1 has abcd at index 10, n2 has abcd at index 10, n3 has ffff at index 10");
    assertThat(lines.get(1)).as("problems come first").startsWith("B ");
  }

  @Test
  void aLongListOfOrdersIsTruncated() {
    addThousandOrders();

    assertThat(report(100, false))
        .contains("… and 942 more orders, all as expected (--all lists them)")
        .hasSizeLessThan(100);
    assertThat(report(100, true)).hasSizeGreaterThan(1000);
  }

  @Test
  void aLongListOfProblemsIsTruncated() {
    addThousandOrders();
    fixture.ends.clear();

    assertThat(report(100, false)).contains("  … and 982 more").hasSizeLessThan(130);
  }

  @Test
  void theTablesFitTheScreen() {
    for (int width : List.of(80, 120)) {
      assertThat(report(width, false))
          .filteredOn(line -> !line.startsWith("  -"))
          .allMatch(line -> line.length() <= width);
    }
  }

  private void addThousandOrders() {
    for (int i = 0; i < 1000; i++) {
      String id = "C" + i;
      fixture.orders.add(new Order(id, "C", "Pen", 1, 1, 0, false, 0, null));
      fixture.ends.put(
          id, new OrderOutcome.Receipt(new OrderReceipt(id, OrderStatus.SHIPPED, "P", "T", "")));
      fixture.call(id, "reserve-stock", id + "/1", "n2", 3, 700);
      fixture.call(id, "charge-payment", id + "/2", "n2", 3, 700);
      fixture.call(id, "ship-parcel", id + "/3", "n2", 3, 700);
    }
  }

  private List<String> report(int width, boolean all) {
    StringWriter out = new StringWriter();
    PrintWriter writer = new PrintWriter(out);
    Evidence evidence = fixture.evidence();
    new Report(new Screen(writer, writer, false, false, width), evidence, Verdict.of(evidence))
        .print(all);
    return out.toString().lines().toList();
  }
}
