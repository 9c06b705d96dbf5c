package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.faults.ShortValues;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.math.BigDecimal;
import java.time.DayOfWeek;
import java.time.Duration;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** A fault plan shows the arguments of steps without executing the application's code. */
class ReportedArgumentsTest {
  record Card(String number) {
    @Override
    public String toString() {
      throw new AssertionError("a card number was printed");
    }
  }

  record Order(int cents, List<Card> cards) {}

  /** Stands for a collection that is loaded on its first use. */
  private static final class LazyList extends AbstractList<String> {
    @Override
    public String get(int index) {
      throw new AssertionError("the list was loaded");
    }

    @Override
    public int size() {
      throw new AssertionError("the list was loaded");
    }
  }

  @DistributedWorkflow
  public static class Payment {
    public int run(String number) {
      return charge(new Order(1999, List.of(new Card(number))));
    }

    @SideEffect(timeout = "10s")
    private int charge(Order order) {
      return order.cents();
    }
  }

  @Test
  void aStepRunsAlthoughItsArgumentCannotBePrinted() {
    VirtualCluster.of(1)
        .register(Payment.class)
        .faults(FaultPlan.parse("seed 1"))
        .run(
            cluster -> assertThat(cluster.start(Payment::run, "p", "41").result()).isEqualTo(1999));
  }

  @Test
  void objectsAreShownByTheirFields() {
    assertThat(ShortValues.ofArguments(List.of(new Order(5, List.of(new Card("41"))))))
        .isEqualTo("Order[cents=5, cards=[Card[number=\"41\"]]]");
  }

  @Test
  void theValuesOfTheJdkAreShown() {
    assertThat(
            ShortValues.ofArguments(
                Arrays.asList(
                    null,
                    new BigDecimal("19.90"),
                    DayOfWeek.FRIDAY,
                    Duration.ofSeconds(2),
                    Optional.of(true),
                    Map.of("a", 1),
                    new ArrayList<>(Collections.nCopies(9, 1)))))
        .isEqualTo("null, 19.90, FRIDAY, PT2S, Optional[true], {\"a\"=1}, 9 elements");
  }

  @Test
  void aViewOfAnApplicationsCollectionIsNotRead() {
    assertThat(ShortValues.ofArguments(List.of(Collections.unmodifiableCollection(new LazyList()))))
        .isEqualTo("UnmodifiableCollection");
  }

  @Test
  void aCycleIsCutOff() {
    List<Object> cycle = new ArrayList<>();
    cycle.add(cycle);

    assertThat(ShortValues.ofArguments(List.of(cycle))).isEqualTo("[[[ArrayList]]]");
  }
}
