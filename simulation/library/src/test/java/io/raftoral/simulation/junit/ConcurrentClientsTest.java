package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class ConcurrentClientsTest {
  /** Has one seat, and closes after 30 days. */
  @DistributedWorkflow
  public static class Show {
    private int free = 1;

    public void run() {
      Workflow.sleep(Duration.ofDays(30));
    }

    @Query
    public int free() {
      return free;
    }

    @Signal
    public void book() {
      free--;
    }

    @Update
    public void bookIfFree() {
      free = Math.max(0, free - 1);
    }

    @Update
    public void awaitSoldOut() {
      Workflow.await(() -> free == 0);
    }
  }

  /** Returns the seats that are left after two clients have booked, under each of some plans. */
  private static List<Integer> freeSeats(Consumer<SimulatedTypedRun<Show, ?>> client) {
    List<Integer> free = new ArrayList<>();
    for (long seed = 0; seed < 8; seed++) {
      VirtualCluster.of(3)
          .register(Show.class)
          .faults(FaultPlan.fromSeed(seed))
          .run(cluster -> {
            var show = cluster.start(Show::run, "show");
            cluster.concurrently(() -> client.accept(show), () -> client.accept(show));
            free.add(show.query(Show::free));
          });
    }
    return free;
  }

  @Test
  void plansFindAClientThatActsOnAQueryAndAreRepeatable() {
    Consumer<SimulatedTypedRun<Show, ?>> checkThenBook =
        show -> {
          if (show.query(Show::free) > 0) {
            show.signal(Show::book);
          }
        };

    assertThat(freeSeats(checkThenBook)).contains(-1, 0).isEqualTo(freeSeats(checkThenBook));
    assertThat(freeSeats(show -> show.update(Show::bookIfFree))).containsOnly(0);
  }

  @Test
  void aClientMayWaitForAnotherAndForVirtualTime() {
    VirtualCluster.of(3)
        .register(Show.class)
        .run(cluster -> {
          var show = cluster.start(Show::run, "show");
          Instant start = cluster.now();
          cluster.concurrently(
              () -> show.update(Show::awaitSoldOut),
              () -> {
                cluster.advance(Duration.ofDays(2));
                show.signal(Show::book);
              });
          assertThat(Duration.between(start, cluster.now()).toHours()).isEqualTo(48);

          assertThatThrownBy(() -> cluster.concurrently(show::result, () -> fail("no seat")))
              .hasMessage("no seat");
        });
  }
}
