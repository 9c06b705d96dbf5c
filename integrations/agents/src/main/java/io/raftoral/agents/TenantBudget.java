package io.raftoral.agents;

import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How much the runs of a tenant may take together in a day or month (UTC). A workflow adds it up,
 * one for each tenant and period: so the sum survives as runs do, and the console shows it. Nodes
 * have to register {@link #SPENDING}.
 *
 * @param header of the runs, that says whose they are; one without it has no tenant, and only a
 *     budget of its own
 * @param client of the cluster, asked for when the first model is called
 */
public record TenantBudget(
    Budget budget, Period period, String header, Supplier<RaftoralClient> client) {
  /** Adds up what a tenant has spent until a period is over; its result is the sum. */
  public static final WorkflowType<Account, Spent> SPENDING =
      WorkflowType.of(
          "raftoral-spending",
          1,
          Account.class,
          Spent.class,
          (context, account) -> {
            ReplicatedVar<Spent> spent =
                context.replicated(TenantBudget.SPENT, Spent.class, account.before());
            context.onUpdate(
                TenantBudget.ADD,
                Spent.class,
                Spent.class,
                more -> {
                  spent.set(spent.get().plus(more));
                  return spent.get();
                });
            boolean isLong =
                context.await(
                    () -> spent.get().calls() - account.before().calls() >= TenantBudget.MAX_CALLS,
                    account.until());
            return isLong
                ? context.continueAsNew(new Account(spent.get(), account.until()))
                : spent.get();
          });

  private static final String SPENT = "spent";
  private static final String ADD = "add";

  /** How many calls a run adds up: each makes its journal longer. */
  private static final long MAX_CALLS = 5_000;

  /** Nodes whose clocks are behind may still tell what belongs to the period. */
  private static final Duration GRACE = Duration.ofHours(1);

  private static final Logger LOG = LoggerFactory.getLogger(TenantBudget.class);

  /**
   * What a tenant has spent.
   *
   * @param before so far
   * @param until when that is over
   */
  public record Account(Spent before, Instant until) {}

  /** After which time a budget is full again. */
  public enum Period {
    /** A day of UTC. */
    DAY,
    /** A month of UTC. */
    MONTH;

    private LocalDate begin(LocalDate day) {
      return this == DAY ? day : day.withDayOfMonth(1);
    }

    private LocalDate end(LocalDate day) {
      return this == DAY ? day.plusDays(1) : begin(day).plusMonths(1);
    }
  }

  /** Whose the run is; null if nobody's. */
  @Nullable String name(EffectContext effect) {
    return effect.headers().get(header);
  }

  private String account(String tenant, LocalDate today) {
    return "spending of " + tenant + " since " + period.begin(today);
  }

  private static LocalDate today() {
    return LocalDate.now(ZoneOffset.UTC);
  }

  Spent spent(String tenant) {
    try {
      return client.get().handle(account(tenant, today()), Spent.class).query(SPENT, Spent.class);
    } catch (RefusedException refused) {
      if (refused.code() == RefusedException.Code.UNKNOWN_WORKFLOW) {
        return Spent.NOTHING;
      }
      throw refused;
    }
  }

  /** The answer that was paid is worth more than the sum, so it is kept whatever happens here. */
  void add(String tenant, Spent more) {
    LocalDate today = today();
    String id = account(tenant, today);
    try {
      Spent sum;
      try {
        sum = client.get().handle(id, Spent.class).update(ADD, Spent.class, more);
      } catch (RefusedException refused) {
        if (refused.code() != RefusedException.Code.UNKNOWN_WORKFLOW) {
          throw refused;
        }
        Instant until = period.end(today).atStartOfDay(ZoneOffset.UTC).toInstant().plus(GRACE);
        sum =
            client
                .get()
                .start(SPENDING, id, new Account(Spent.NOTHING, until))
                .update(ADD, Spent.class, more);
      }
      LOG.debug("tenant {} has spent {}", tenant, sum);
    } catch (RaftoralException failed) {
      LOG.warn(
          "tenant {} has spent {}, which could not be added to its account", tenant, more, failed);
    }
  }
}
