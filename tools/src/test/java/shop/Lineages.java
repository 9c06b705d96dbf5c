package shop;

import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import shop.woven.Stock;

/**
 * Runs that use what release 0.8.0 added: request IDs across runs, run-wide markers, ordered sets
 * and buffered backfills.
 */
final class Lineages {
  static final WorkflowType<String, String> MARKED =
      WorkflowType.of("marked", 1, String.class, String.class, Lineages::marked);
  static final WorkflowType<String, String> RACING_SAGAS =
      WorkflowType.of("racing-sagas", 1, String.class, String.class, Lineages::racingSagas);
  static final List<WorkflowType<?, ?>> ALL = List.of(MARKED, RACING_SAGAS);

  private Lineages() {}

  static void open(RaftoralClient client, String prefix) {
    client.start(Kinds.PART, prefix + "reused", 1).signal("finish", "request-20", "first ");
    client.handle(prefix + "reused").result();
    client.start(
        Kinds.PART, prefix + "reused", 2, StartOptions.DEFAULT.withIdReuse(IdReuse.IF_ENDED));

    StartOptions once = StartOptions.DEFAULT.withRequestId("start-" + prefix + "dropped-signal");
    client.start(Kinds.SIGNALS, prefix + "dropped-signal", "", once.withSignal("word", "kept"));
    try {
      client.start(
          Kinds.SIGNALS, prefix + "dropped-signal", "", once.withSignal("word", "dropped"));
    } catch (RefusedException refused) {
      // Format 11 refuses the second value, which older formats drop with a warning.
      if (refused.code() != RefusedException.Code.ID_IN_USE) {
        throw refused;
      }
    }

    client.start(MARKED, prefix + "marked", "");
    client.start(RACING_SAGAS, prefix + "racing-sagas", "");

    List<Stock.Line> lines =
        List.of(
            new Stock.Line("tea", Stock.Shelf.TOP),
            new Stock.Line("pot", Stock.Shelf.BOTTOM),
            new Stock.Line("cup", Stock.Shelf.MIDDLE),
            new Stock.Line("jar", Stock.Shelf.TOP));
    Map<BigDecimal, String> rates = new LinkedHashMap<>();
    rates.put(new BigDecimal("0.2"), "standard");
    rates.put(new BigDecimal("0.20"), "rounded");
    client.start(
        Stock::run, prefix + "stock", new Stock.Count(new LinkedHashSet<>(lines), rates), 1);
  }

  /** A schedule with one backfilled run that is open, and two in its buffer. */
  static void schedule(RaftoralClient client) {
    client
        .schedules()
        .create(
            "backfilled",
            ScheduleTiming.cron("0 5 29 2 *", ZoneOffset.UTC),
            Kinds.PART,
            8,
            ScheduleOptions.DEFAULT.withOverlap(OverlapPolicy.BUFFER_ALL));
    client
        .schedules()
        .backfill(
            "backfilled",
            Instant.parse("2016-01-01T00:00:00Z"),
            Instant.parse("2025-01-01T00:00:00Z"));
  }

  /** Repeats a request that an earlier run with the ID has answered. */
  static void finish(RaftoralClient client, String prefix) {
    client.handle(prefix + "reused").signal("finish", "request-20", "first ");
  }

  /** One branch has asked for a marker, and the other will. */
  private static String marked(WorkflowContext context, String unused) {
    return context
        .all(
            List.<Callable<String>>of(
                () -> "before " + context.changed("gift-wrap"),
                () -> context.receive("finish", String.class) + context.changed("gift-wrap")))
        .toString();
  }

  /** The saga that loses a race compensates. */
  private static String racingSagas(WorkflowContext context, String unused) {
    ReplicatedVar<String> undone = context.replicated("undone", String.class, "");
    String winner =
        context.race(
            List.<Callable<String>>of(
                () -> book(context, "train", "finish", undone),
                () -> book(context, "flight", "never", undone)));
    return winner + ", " + undone.get();
  }

  private static String book(
      WorkflowContext context, String what, String confirmation, ReplicatedVar<String> undone) {
    return context.saga(saga -> {
      saga.compensateWith(() ->
          undone.set(
              context
                  .sideEffect("undo", String.class, effect -> "no " + what)
                  .withTimeout(Kinds.LIMIT)
                  .call()));
      String booked =
          context.sideEffect("book", String.class, effect -> what).withTimeout(Kinds.LIMIT).call();
      return context.receive(confirmation, String.class) + booked;
    });
  }
}
