package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.internal.engine.RacingCluster.Rules;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A message wakes few branches, but every message is received, once and in arrival order. */
class ManyWaitersTest {
  private static final List<String> NAMES = List.of("a", "a", "a", "a", "b", "b", "c", "d", "e");

  private static String receiveAll(WorkflowContext context, Rules rules) {
    context.onSignal(
        "step",
        String.class,
        _ -> {
          if (rules != Rules.THREADS) {
            // Excludes the receivers until the step has ended.
            RacingCluster.call(context, new ArrayList<>(), "step");
          }
        });
    List<String> order = new ArrayList<>();
    context.all(
        NAMES,
        name ->
            order.add(
                context.receive(name, String.class, Duration.ofSeconds(5)).orElse("timeout")));
    return String.join(",", rules == Rules.THREADS ? order.stream().sorted().toList() : order);
  }

  @ParameterizedTest
  @EnumSource(names = {"THREADS", "EDITION_3"})
  void burstsReachTheirReceiversAndTheRemainingOneTimesOutAlsoInAStoredThreadsRun(Rules rules) {
    for (int seed = 0; seed < 10; seed++) {
      Random random = new Random(seed);
      RacingCluster cluster =
          RacingCluster.running(rules.type((context, _) -> receiveAll(context, rules)));
      List<String> names = new ArrayList<>(NAMES);
      Collections.shuffle(names, random);
      IntStream.range(1, names.size())
          .forEach(i -> {
            cluster.proposeSignal(names.get(i), "" + i);
            switch (random.nextInt(8)) {
              case 0, 1 -> cluster.proposeSignal("step", "");
              case 2 -> cluster.proposeSignal("unknown", "");
              case 3, 4 -> {
                cluster.commitOnce();
                cluster.runAhead(0);
              }
              case 5 -> {
                cluster.commitOnce();
                cluster.nodes.elect(1 + cluster.nodes.leader() % 3);
                cluster.nodes.settle();
              }
              default -> {}
            }
          });
      if (random.nextBoolean()) {
        // All timers are due together with the last burst.
        cluster.commitOnce();
        cluster.runAhead(6_000);
      } else {
        cluster.nodes.advance(100);
        assertThat(cluster.run().signals()).as("seed %s", seed).isSubsetOf("unknown");
      }
      assertThat(cluster.finish().result())
          .as("seed %s", seed)
          .isEqualTo("\"1,2,3,4,5,6,7,8,timeout\"");
    }
  }
}
