package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ReplicatedList;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.wire.Request;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the replicated collections write to the journal. */
class ReplicatedCollectionsTest {
  private static final List<Integer> ITEMS = List.of(5, 2, 8, 2, 1, 6, 3, 4);

  private static final List<Consumer<List<Integer>>> BULK_OPERATIONS =
      List.of(
          Collections::sort,
          list -> list.sort(Comparator.reverseOrder()),
          list -> list.addAll(ITEMS),
          list -> list.addAll(1, ITEMS),
          list -> list.removeAll(List.of(2, 8, 6)),
          list -> list.retainAll(List.of(2)),
          list -> list.removeIf(item -> item % 2 == 0),
          list -> list.replaceAll(item -> -item),
          List::clear);

  private static final List<UnaryOperator<List<Integer>>> VIEWS =
      List.of(
          list -> list,
          list -> list.subList(1, 7),
          List::reversed,
          list -> list.reversed().subList(1, 7).reversed());

  private static List<Integer> newList(String name) {
    List<Integer> list = new ReplicatedList<>(name);
    list.addAll(ITEMS);
    return list;
  }

  private static List<?> recorded(WorkflowContext context, String name) {
    return context.<List<?>>replicated(name, List.class, List.of()).get();
  }

  /** Checks every operation on every view, and returns the most checkpoints that one took. */
  private static String changeInBulk(WorkflowContext context, String input) {
    long most = 0;
    for (Consumer<List<Integer>> operation : BULK_OPERATIONS) {
      for (UnaryOperator<List<Integer>> view : VIEWS) {
        List<Integer> expected = new ArrayList<>(ITEMS);
        operation.accept(view.apply(expected));
        String name = "list" + context.journalLength();
        List<Integer> list = newList(name);
        long before = context.journalLength();
        operation.accept(view.apply(list));
        most = Math.max(most, context.journalLength() - before);
        assertThat(list).isEqualTo(expected).isEqualTo(recorded(context, name));
      }
    }
    return most + context.receive("go", String.class);
  }

  @Test
  void aBulkOperationIsOneCheckpoint() {
    RacingCluster cluster =
        RacingCluster.running(RacingCluster.type(ReplicatedCollectionsTest::changeInBulk));
    cluster.signal("go", "");
    cluster.assertResult("1");
  }

  @ParameterizedTest(name = "restarted: {0}")
  @ValueSource(booleans = {false, true})
  void aStoredFormat6JournalKeepsACheckpointPerElement(boolean restarted) {
    var type = RacingCluster.type(ReplicatedCollectionsTest::changeInBulk);
    RacingCluster cluster =
        RacingCluster.running(type.withOldRules(OldRules.EDITION_2.inFormat(6)));
    cluster.deployed.deploy(type);
    if (restarted) {
      cluster.deployed.execute(new Request.Restart("w", 5, 0, "restart"));
    }
    cluster.signal("go", "");
    cluster.assertResult("" + ITEMS.size());
  }

  @Test
  void callbacksSeeEarlierChangesAndAnExceptionKeepsThem() {
    var type =
        RacingCluster.type((context, _) -> {
          List<Integer> list = newList("list");
          list.removeIf(item -> Collections.frequency(list, item) > 1);
          try {
            list.replaceAll(item -> 28 / (item - 1));
            return "no exception";
          } catch (ArithmeticException _) {
            return recorded(context, "list").toString();
          }
        });
    RacingCluster.running(type).assertResult("[7, 4, 28, 1, 6, 3, 4]");
  }

  @Test
  void stepsHandlersAndClientsSeeTheProgressOfACallbackThatYields() {
    var type =
        RacingCluster.type((context, _) -> {
          List<Integer> list = newList("list");
          context.onSignal("set", String.class, _ -> list.set(0, 99));
          var first = context.sideEffect("first", Integer.class, _ -> list.getFirst());
          list.replaceAll(item -> item == 8 ? first.call() : -item);
          list.replaceAll(
              item -> item == -1 ? context.receive("go", String.class).length() : -item);
          return list.toString();
        });
    RacingCluster cluster = RacingCluster.running(type);
    cluster.nodes.advance(100);
    assertThat(cluster.nodes.variables(2, "w")).containsEntry("list", "[5,2,5,2,-1,-6,-3,-4]");
    cluster.signal("set", "");
    Scenarios.make(Scenarios.Trouble.ALL_RESTART, cluster.nodes);
    cluster.signal("go", "");
    cluster.assertResult("[99, 2, 5, 2, 0, 6, 3, 4]");
  }
}
