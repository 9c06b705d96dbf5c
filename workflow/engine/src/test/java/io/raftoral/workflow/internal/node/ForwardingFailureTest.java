package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Answer.Refusal;
import io.raftoral.workflow.internal.wire.Request;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** A refusal tells the client truthfully whether its request may have changed something. */
class ForwardingFailureTest extends RequestServerFixture {
  private final CompletableFuture<Answer> answer = new CompletableFuture<>();

  @Test
  void aCommandIsNotForwardedIfItWasRefusedDuringTheOwnerLookup() {
    AtomicLong nanos = new AtomicLong();
    Queue<Runnable> timers = new ArrayDeque<>();
    RequestClock clock =
        (_, task) -> {
          timers.add(task);
          return () -> {};
        };
    Replica slowDisk =
        replicaWith(
            "destination",
            () -> {
              nanos.set(SHORT.toNanos());
              timers.remove().run();
              return 2L;
            });
    var pending =
        new RequestServer.PendingRequest(START, false, Deadline.after(SHORT, nanos::get), answer);

    new CommandRouter(
            START, pending, slowDisk, members(), new RequestThreads("n1", clock, Runnable::run))
        .run();

    assertRefused(answer.resultNow(), Refusal.NO_LEADER);
    assertThat(forwarded).isEmpty();
  }

  @Test
  void aQueryIsUnavailableIfTheOwnerWithItsCodeIsUnreachable() {
    replica.role = FOLLOWS_N2;
    Request.Query query = Request.Query.settle("id");

    new ReadRequests(replicaWith("lacksCode", () -> true), members(), threads)
        .serve(new RequestServer.PendingRequest(query, false, Deadline.after(LONG), answer));

    assertRefused(answer.join(), Refusal.UNAVAILABLE);
  }

  private Replica replicaWith(String methodName, Supplier<Object> result) {
    return (Replica)
        Proxy.newProxyInstance(
            Replica.class.getClassLoader(),
            new Class<?>[] {Replica.class},
            (_, method, arguments) ->
                method.getName().equals(methodName)
                    ? result.get()
                    : method.invoke(replica, arguments));
  }
}
