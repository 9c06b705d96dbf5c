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
 * A budget that all runs of a tenant share for a day or month (UTC). One workflow per tenant and
 * period accumulates the usage, so the total is as durable as any run and is visible in the
 * console. Every node must register {@link #SPENDING}.
 *
 * @param header the name of the run header that identifies the tenant; a run without that header
 *     has no tenant, and only its run budget applies
 * @param client supplies a client of the cluster; it is not called before the first model call
 */
public record TenantBudget(
    Budget budget, Period period, String header, Supplier<RaftoralClient> client) {
  /**
   * The workflow that accumulates a tenant's usage until the period ends, and returns the total.
   */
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
                    usage -> {
                      spent.set(spent.get().plus(usage));
                      return spent.get();
                    });
                boolean reachedCallLimit =
                    context.await(
                        () ->
                            spent.get().calls() - account.before().calls()
                                >= TenantBudget.MAX_CALLS,
                        account.until());
                return reachedCallLimit
                    ? context.continueAsNew(new Account(spent.get(), account.until()))
                    : spent.get();
              })
          // It has no side effects, and an application could not add this for its stored runs.
          .withDefaultRetriesAccepted();

  private static final String SPENT = "spent";
  private static final String ADD = "add";

  /** The number of calls per run before continue-as-new, which bounds the journal. */
  private static final long MAX_CALLS = 5_000;

  /**
   * How long the workflow stays open after the period ends, to accept late reports from nodes whose
   * clocks are behind.
   */
  private static final Duration GRACE = Duration.ofHours(1);

  private static final Logger LOG = LoggerFactory.getLogger(TenantBudget.class);

  /**
   * The input of the {@link TenantBudget#SPENDING} workflow.
   *
   * @param before the tenant's usage so far in this period
   * @param until when the workflow stops accumulating usage
   */
  public record Account(Spent before, Instant until) {}

  /** The period after which a tenant's budget resets. */
  public enum Period {
    /** A calendar day in UTC. */
    DAY,
    /** A calendar month in UTC. */
    MONTH;

    private LocalDate begin(LocalDate day) {
      return this == DAY ? day : day.withDayOfMonth(1);
    }

    private LocalDate end(LocalDate day) {
      return this == DAY ? day.plusDays(1) : begin(day).plusMonths(1);
    }
  }

  /** Returns the run's tenant, or null. */
  @Nullable String name(EffectContext effect) {
    return effect.headers().get(header);
  }

  private String accountWorkflowId(String tenant, LocalDate today) {
    return "spending of " + tenant + " since " + period.begin(today);
  }

  private static LocalDate today() {
    return LocalDate.now(ZoneOffset.UTC);
  }

  Spent spent(String tenant) {
    try {
      return client
          .get()
          .handle(accountWorkflowId(tenant, today()), Spent.class)
          .query(SPENT, Spent.class);
    } catch (RefusedException refused) {
      if (refused.code() == RefusedException.Code.UNKNOWN_WORKFLOW) {
        return Spent.NOTHING;
      }
      throw refused;
    }
  }

  /**
   * Adds usage on a best-effort basis: a failure here must not lose a response that has been paid
   * for.
   */
  void add(String tenant, Spent usage) {
    LocalDate today = today();
    String id = accountWorkflowId(tenant, today);
    try {
      Spent sum;
      try {
        sum = client.get().handle(id, Spent.class).update(ADD, Spent.class, usage);
      } catch (RefusedException refused) {
        if (refused.code() != RefusedException.Code.UNKNOWN_WORKFLOW) {
          throw refused;
        }
        Instant until = period.end(today).atStartOfDay(ZoneOffset.UTC).toInstant().plus(GRACE);
        sum =
            client
                .get()
                .start(SPENDING, id, new Account(Spent.NOTHING, until))
                .update(ADD, Spent.class, usage);
      }
      LOG.debug("tenant {} has spent {}", tenant, sum);
    } catch (RaftoralException failed) {
      LOG.warn(
          "tenant {} has spent {}, which could not be added to its account", tenant, usage, failed);
    }
  }
}
