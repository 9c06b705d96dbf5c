package io.raftoral.simulation.junit;

import static io.raftoral.workflow.RunStatus.COMPLETED;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.junit.EverydayWorkflows.Approval;
import io.raftoral.simulation.junit.EverydayWorkflows.Basket;
import io.raftoral.simulation.junit.EverydayWorkflows.Checkout;
import io.raftoral.simulation.junit.EverydayWorkflows.Declined;
import io.raftoral.simulation.junit.EverydayWorkflows.Dunning;
import io.raftoral.simulation.junit.EverydayWorkflows.FirstQuote;
import io.raftoral.simulation.junit.EverydayWorkflows.FlashSale;
import io.raftoral.simulation.junit.EverydayWorkflows.Fulfilment;
import io.raftoral.simulation.junit.EverydayWorkflows.Invoice;
import io.raftoral.simulation.junit.EverydayWorkflows.InvoicedOrder;
import io.raftoral.simulation.junit.EverydayWorkflows.Marketplace;
import io.raftoral.simulation.junit.EverydayWorkflows.Order;
import io.raftoral.simulation.junit.EverydayWorkflows.OrderWithReceipt;
import io.raftoral.simulation.junit.EverydayWorkflows.PaymentDeadline;
import io.raftoral.simulation.junit.EverydayWorkflows.Payout;
import io.raftoral.simulation.junit.EverydayWorkflows.Rental;
import io.raftoral.simulation.junit.EverydayWorkflows.SecondCard;
import io.raftoral.simulation.junit.EverydayWorkflows.Shipment;
import io.raftoral.simulation.junit.EverydayWorkflows.Shop;
import io.raftoral.simulation.junit.EverydayWorkflows.SplitOrder;
import io.raftoral.simulation.junit.EverydayWorkflows.Subscription;
import io.raftoral.simulation.junit.EverydayWorkflows.Transfer;
import io.raftoral.simulation.junit.EverydayWorkflows.Trip;
import io.raftoral.simulation.junit.EverydayWorkflows.Voucher;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.UpdateFailedException;
import io.raftoral.workflow.Workflow;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs {@link EverydayWorkflows}, and gives half of the runs a cancellation or a run timeout at a
 * random moment. It prints the share of runs that need attention, and why. {@code -Deveryday.seeds}
 * and {@code -Deveryday.seed} explore more.
 */
class EverydayWorkflowsIT {
  private static final int ROUNDS = 5;

  private record Outcome(boolean isCompleted, String result, Set<String> kept) {
    boolean keeps(String... things) {
      return kept.equals(Set.of(things));
    }

    boolean isAllOrNothing(String... things) {
      return isCompleted ? keeps(things) : keeps();
    }

    boolean keepsFirstOf(String... things) {
      return kept.size() <= things.length
          && kept.containsAll(List.of(things).subList(0, kept.size()));
    }
  }

  /** A workflow, its usual duration, and what it may leave at the provider. */
  private record Case(Class<?> type, int millis, Predicate<Outcome> isRight) {
    static Case atomic(Class<?> type, int millis, String... things) {
      return new Case(type, millis, end -> end.isAllOrNothing(things));
    }

    String id(int round) {
      return type.getSimpleName() + "-" + round;
    }
  }

  private static final List<Case> CASES =
      List.of(
          Case.atomic(Checkout.class, 1_600, "card", "card/confirmed"),
          Case.atomic(Order.class, 900, "stock", "card", "parcel"),
          new Case(
              OrderWithReceipt.class,
              900,
              end ->
                  end.keeps("card", "parcel", "receipt")
                      || (!end.isCompleted && (end.keeps() || end.keeps("card", "parcel")))),
          Case.atomic(Trip.class, 700, "flight", "hotel", "car", "card"),
          new Case(FirstQuote.class, 900, end -> end.isAllOrNothing(end.result, "card")),
          Case.atomic(PaymentDeadline.class, 600, "seat", "card"),
          new Case(
              FlashSale.class,
              600,
              end ->
                  end.result.equals("expired") ? end.keeps() : end.isAllOrNothing("stock", "card")),
          Case.atomic(Approval.class, 1_300, "budget", "supplier"),
          Case.atomic(Fulfilment.class, 600, "card", "parcel"),
          Case.atomic(SplitOrder.class, 700, "books", "toys", "card"),
          Case.atomic(Marketplace.class, 1_200, "fee", "stock", "card", "parcel"),
          Case.atomic(InvoicedOrder.class, 600, "card", "parcel", "invoice"),
          Case.atomic(Transfer.class, 600, "sender", "recipient"),
          new Case(
              Payout.class,
              600,
              end -> end.keeps("sender", "recipient") || (!end.isCompleted && end.keeps())),
          new Case(
              Subscription.class,
              3_900,
              end ->
                  end.keepsFirstOf("period 1", "period 2", "period 3")
                      && (!end.isCompleted || end.kept.size() == 3)),
          Case.atomic(Rental.class, 1_400),
          Case.atomic(Basket.class, 1_300, "tea", "milk", "rice", "salt", "card", "parcel"),
          new Case(
              SecondCard.class,
              600,
              end ->
                  end.isAllOrNothing("card", "parcel") || end.isAllOrNothing("wallet", "parcel")),
          new Case(
              Dunning.class,
              2_000,
              end -> end.keepsFirstOf("reminder 0", "reminder 1", "reminder 2")),
          new Case(
              Voucher.class,
              1_500,
              end ->
                  end.result.equals("redeemed")
                      ? end.keeps("holder")
                      : end.keepsFirstOf("holder")));

  /** Stores its answer to each key, and accepts a request that follows its compensation. */
  private static final class FakeProvider implements EverydayWorkflows.Provider {
    private final SplittableRandom random;
    private final boolean hasFaults;
    private final Map<String, Boolean> answers = new HashMap<>();
    private final Map<String, Ledger> ledgers = new HashMap<>();
    private Supplier<Instant> clock = () -> Instant.EPOCH;
    private Instant downUntil = Instant.EPOCH;

    private static final class Ledger {
      final List<String> entries = new ArrayList<>();
      final Set<String> kept = new TreeSet<>();
      boolean hasLateOrRepeatedEntry;
    }

    FakeProvider(SplittableRandom random, boolean hasFaults) {
      this.random = random;
      this.hasFaults = hasFaults;
    }

    Ledger ledger(String workflowId) {
      return ledgers.computeIfAbsent(root(workflowId), _ -> new Ledger());
    }

    @Override
    public String create(String thing, boolean mayDecline, String key) {
      Ledger ledger = ledger(Workflow.id());
      boolean isAccepted =
          send(() ->
              answers.computeIfAbsent(
                  key,
                  _ -> {
                    if (mayDecline && random.nextInt(100) < 5) {
                      return false;
                    }
                    ledger.hasLateOrRepeatedEntry |=
                        ledger.entries.contains(thing)
                            || ledger.entries.contains("undo " + thing.split("/", 2)[0]);
                    ledger.entries.add(thing);
                    ledger.kept.add(thing);
                    return true;
                  }));
      if (!isAccepted) {
        throw new Declined();
      }
      return thing;
    }

    @Override
    public void undo(String thing, String key) {
      Ledger ledger = ledger(Workflow.id());
      var _ =
          send(() ->
              answers.computeIfAbsent(
                  key,
                  _ -> {
                    ledger.entries.add("undo " + thing);
                    return ledger.kept.removeIf(each -> each.split("/", 2)[0].equals(thing));
                  }));
    }

    @Override
    public String read(String subject) {
      return send(() -> subject);
    }

    /** With faults, 5% of the requests lose their reply, and 3% arrive after their timeout. */
    private <T> T send(Supplier<T> request) {
      if (clock.get().isBefore(downUntil)) {
        throw new UncheckedIOException(new ConnectException("Connection refused"));
      }
      int fault = hasFaults ? random.nextInt(100) : 100;
      SimulatedCall call =
          SimulatedCall.taking(
              ofMillis(fault < 3 ? random.nextInt(11_000, 60_000) : random.nextInt(100, 500)));
      return (fault >= 3 && fault < 8 ? call.withLostReply() : call).call(request);
    }
  }

  private record Event(int atMs, Runnable action) {}

  private final List<String> wrong = new ArrayList<>();
  private final List<String> hung = new ArrayList<>();
  private final Map<String, Integer> causes = new TreeMap<>();
  private final Map<String, Integer> needAttention = new TreeMap<>();
  private final Map<String, Integer> statuses = new TreeMap<>();

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void everyRunEndsCompleteUndoneOrReported(boolean hasFaults) {
    int first = Integer.getInteger("everyday.seed", 0);
    int seeds = Integer.getInteger("everyday.seeds", 4);
    for (int seed = first; seed < first + seeds; seed++) {
      simulate(seed, hasFaults);
    }

    int runs = seeds * ROUNDS * CASES.size();
    int reported = needAttention.values().stream().mapToInt(Integer::intValue).sum();
    System.out.printf(
        Locale.ROOT,
        "%s faults, %d of %d runs need attention (%.1f%%): %s%n%s%n",
        hasFaults ? "With" : "Without",
        reported,
        runs,
        100.0 * reported / runs,
        needAttention,
        statuses);
    causes.forEach((cause, count) -> System.out.println("  " + count + " " + cause));
    assertThat(wrong).as("wrong ledgers without a warning").isEmpty();
    assertThat(hung).as("runs that hang").isEmpty();
    assertThat(statuses).containsKeys("COMPLETED", "CANCELLED", "FAILED", "TIMED_OUT");
  }

  private void simulate(int seed, boolean hasFaults) {
    SplittableRandom random = new SplittableRandom(seed);
    FakeProvider provider = new FakeProvider(random.split(), hasFaults);
    Shop shop = new Shop(provider);
    SimulatedCluster.Builder builder =
        VirtualCluster.of(3)
            .seed(seed)
            .owners(seed % 2 == 0 ? Owners.LEADER : Owners.EVERY_NODE)
            .register(Shipment.class, shop)
            .register(Invoice.class, shop);
    CASES.forEach(each -> builder.register(each.type, shop));
    try (VirtualCluster cluster = builder.open()) {
      provider.clock = cluster::now;
      for (int round = 0; round < ROUNDS; round++) {
        List<Event> events = new ArrayList<>();
        for (Case each : CASES) {
          plan(cluster.client(), each, each.id(round), random, events);
        }
        if (hasFaults) {
          planFaults(cluster, provider, random, events);
        }
        play(cluster, events);
        cluster.advance(ofMinutes(10));
      }
      Map<String, List<RunSummary>> families =
          cluster.client().stream(RunFilter.ALL)
              .collect(Collectors.groupingBy(run -> root(run.workflowId())));
      for (int round = 0; round < ROUNDS; round++) {
        for (Case each : CASES) {
          String id = each.id(round);
          check(cluster, each, id, families.getOrDefault(id, List.of()), provider.ledger(id), seed);
        }
      }
    }
  }

  private static void plan(
      RaftoralClient client,
      Case workflow,
      String id,
      SplittableRandom random,
      List<Event> events) {
    int startMs = random.nextInt(500);
    int stopMs = 1 + random.nextInt(workflow.millis);
    int stop = random.nextInt(8);
    StartOptions options =
        stop == 0 ? StartOptions.DEFAULT.withTimeout(ofMillis(stopMs)) : StartOptions.DEFAULT;
    String input = workflow.type == Subscription.class ? "1" : "null";
    events.add(
        new Event(startMs, () -> client.start(workflow.type.getSimpleName(), id, input, options)));
    if (stop >= 1 && stop <= 3) {
      events.add(new Event(startMs + stopMs, () -> client.cancel(id, "stop")));
    }
    int messageMs = startMs + random.nextInt(2_000);
    if (workflow.type == Approval.class) {
      events.add(
          new Event(messageMs, () -> client.find(Approval.class, id).signal(Approval::approve)));
    } else if (workflow.type == Dunning.class) {
      events.add(new Event(messageMs, () -> client.find(Dunning.class, id).signal(Dunning::pay)));
    } else if (workflow.type == Voucher.class) {
      events.add(
          new Event(messageMs, () -> client.find(Voucher.class, id).update(Voucher::redeem)));
    }
  }

  /** A third of the rounds have a failover, and a fifth an outage of up to half a minute. */
  private static void planFaults(
      VirtualCluster cluster, FakeProvider provider, SplittableRandom random, List<Event> events) {
    if (random.nextInt(3) == 0) {
      int atMs = random.nextInt(500, 2_000);
      events.add(new Event(atMs, cluster::killLeader));
      events.add(new Event(atMs + 3_000, cluster::heal));
    }
    if (random.nextInt(5) == 0) {
      int atMs = random.nextInt(2_000);
      int lengthMs = random.nextInt(1_000, 30_000);
      events.add(new Event(atMs, () -> provider.downUntil = cluster.now().plusMillis(lengthMs)));
    }
  }

  private static void play(VirtualCluster cluster, List<Event> events) {
    Instant start = cluster.now();
    events.sort(Comparator.comparingInt(Event::atMs));
    for (Event event : events) {
      Duration wait = Duration.between(cluster.now(), start.plusMillis(event.atMs));
      if (wait.isPositive()) {
        cluster.advance(wait);
      }
      try {
        event.action.run();
      } catch (RefusedException | UpdateFailedException | RequestOutcomeUnknownException _) {
        // A message came too late, or its answer did. The ledger must be right in either case.
      }
    }
  }

  private void check(
      VirtualCluster cluster,
      Case workflow,
      String id,
      List<RunSummary> family,
      FakeProvider.Ledger ledger,
      int seed) {
    RunDescription run = cluster.describe(id);
    String name = workflow.type.getSimpleName();
    Set<String> reasons = new TreeSet<>();
    boolean isReported = false;
    for (RunSummary member : family) {
      for (RunWarning warning : cluster.client().warnings(member.workflowId(), member.run())) {
        reasons.add(warning.kind() + ": " + warning.message().replaceAll("\\d+", "N"));
        // A warning about a lookup excuses nothing.
        isReported |=
            warning.kind().equals(RunWarning.OUTCOME_UNKNOWN)
                && !warning.message().contains("lookUp");
      }
      if (!member.status().ended()) {
        // No fault lasts long enough for a step to need an operator.
        hung.add("seed " + seed + ": " + member);
      }
    }
    String result = run.result();
    Outcome end =
        new Outcome(
            run.summary().status() == COMPLETED,
            result == null ? "" : result.replace("\"", ""),
            ledger.kept);
    if (ledger.hasLateOrRepeatedEntry || !workflow.isRight.test(end)) {
      if (isReported) {
        reasons.add("its ledger needs a repair");
      } else {
        wrong.add("seed " + seed + ": " + id + " " + run.summary().status() + " " + ledger.entries);
      }
    }
    statuses.merge(run.summary().status().name(), 1, Integer::sum);
    reasons.forEach(reason -> causes.merge(name + " " + reason, 1, Integer::sum));
    if (!reasons.isEmpty()) {
      needAttention.merge(name, 1, Integer::sum);
    }
  }

  private static String root(String workflowId) {
    return workflowId.split(":", 2)[0];
  }
}
