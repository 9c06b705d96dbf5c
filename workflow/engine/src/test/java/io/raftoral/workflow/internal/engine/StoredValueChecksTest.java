package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.RacingCluster.type;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.engine.read.QueryTask;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Stored runs of format 6 continue, whichever release has checked their values. Here, code throws
 * the refusals of 0.6.0; {@code UnhappyPathsIT} records them with that release.
 */
class StoredValueChecksTest {
  static final class Address {
    private @Nullable String country;

    public String getCountry() {
      return country == null ? "DE" : country;
    }

    public void setCountry(String country) {
      this.country = country;
    }
  }

  static final class Declined extends Exception {
    private static final long serialVersionUID = 1L;

    public Declined(String message) {
      super(message, null, false, false);
    }
  }

  record Attempt(Declined error) {}

  private final List<String> ledger = new ArrayList<>();

  private static void assignAddress(WorkflowContext context) {
    context.replicated("value", Address.class, new Address()).set(new Address());
  }

  private static void refuse(WorkflowContext context) {
    throw new PayloadException(
        "variable value of "
            + context.workflowId()
            + " does not survive a JSON round trip: a java.util.SortedSet loses its comparator in JSON; use a final field without a setter, copy it into a sorted collection in the setter or constructor, or use a List");
  }

  private WorkflowType<String, String> catching(
      Consumer<WorkflowContext> assignment, boolean storesMessage, String step) {
    return type((context, _) -> {
      String outcome = "accepted";
      String message = "";
      try {
        assignment.accept(context);
      } catch (PayloadException refused) {
        outcome = "refused";
        message = storesMessage ? String.valueOf(refused.getMessage()) : "";
      }
      var _ = context.now();
      RacingCluster.call(context, ledger, step);
      context.replicated("message", String.class, "").set(message);
      context.receive("go", String.class);
      return outcome;
    });
  }

  private static RacingCluster stored(int format, WorkflowType<?, ?> type) {
    return new RacingCluster(type.withOldRules(OldRules.EDITION_2.inFormat(format)));
  }

  private RacingCluster upgraded(int format, boolean wasRefused, String nextStep) {
    RacingCluster cluster =
        stored(
                format,
                catching(
                    wasRefused
                        ? StoredValueChecksTest::refuse
                        : StoredValueChecksTest::assignAddress,
                    false,
                    "charge"))
            .start();
    cluster.deployed.deploy(catching(StoredValueChecksTest::assignAddress, false, nextStep));
    return cluster;
  }

  private void assertFinishes(RacingCluster cluster, String result) {
    cluster.signal("go", "");
    cluster.assertResult(result);
    assertThat(cluster.run().divergences()).isEmpty();
    assertThat(ledger).containsExactly("charge");
  }

  @ParameterizedTest
  @ValueSource(strings = {"refused", "accepted"})
  void anAssignmentKeepsItsOutcome(String outcome) {
    assertFinishes(upgraded(6, outcome.equals("refused"), "charge"), outcome);
  }

  @Test
  void aRefusalKeepsTheWordsThatALaterStepHasStored() {
    RacingCluster cluster =
        stored(6, catching(StoredValueChecksTest::refuse, true, "charge")).start();
    SortedSet<String> reversed = new TreeSet<>(List.of("a", "b")).reversed();
    cluster.deployed.deploy(
        catching(
            context -> context.replicated("value", SortedSet.class, reversed).set(reversed),
            true,
            "charge"));

    assertFinishes(cluster, "refused");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRealDivergenceIsReportedWhereTheCodeHasChanged(boolean wasRefused) {
    assertThat(upgraded(6, wasRefused, "renamed").run().problem()).contains("charge", "renamed");
  }

  private String substituting(WorkflowContext context, boolean refuses) {
    var address = context.replicated("value", Address.class, new Address());
    String outcome = "accepted";
    try {
      if (refuses) {
        refuse(context);
      }
      address.set(new Address());
    } catch (PayloadException refused) {
      Address substitute = new Address();
      substitute.setCountry("FR");
      address.set(substitute);
      outcome = "refused";
    }
    RacingCluster.call(context, ledger, "charge");
    context.receive("go", String.class);
    return outcome + " " + address.get().getCountry();
  }

  /** The two lambdas are two builds. */
  @Test
  void aSubstituteIsRecognizedIfTheUpgradeAlsoChangesTheCode() {
    RacingCluster cluster = stored(6, type((context, _) -> substituting(context, true))).start();
    cluster.deployed.deploy(type((context, _) -> substituting(context, false)));

    assertFinishes(cluster, "refused FR");
  }

  @Test
  void aLaterFormatNeverUsesTheEarlierChecks() {
    assertThat(upgraded(7, true, "charge").run().problem()).contains("diverged");
  }

  @Test
  void aRestartDoesNotMistakeTheNewEncodingOfExceptionsForNondeterminism() {
    var type =
        type((context, _) -> {
          Attempt attempt = new Attempt(new Declined("no funds"));
          context.replicated("last", Attempt.class, attempt).set(attempt);
          RacingCluster.call(context, ledger, "charge");
          return context.receive("go", String.class);
        });
    RacingCluster cluster = stored(6, type).start();
    cluster.cancel();
    cluster.deployed.deploy(type);
    cluster.deployed.execute(new Request.Restart("w", 2, 0, "restart"));

    assertFinishes(cluster, "");
  }

  @DistributedWorkflow(name = "w")
  static class Moving {
    private final BooleanSupplier refuses;
    private String status = "accepted";

    Moving(BooleanSupplier refuses) {
      this.refuses = refuses;
    }

    public String run(Address address) {
      try {
        if (refuses.getAsBoolean()) {
          throw new PayloadException("refused");
        }
        return Workflow.continueAsNew(new Address());
      } catch (PayloadException refused) {
        status = "refused";
      }
      if (address.getCountry().equals("FR")) {
        Workflow.sleep(Duration.ofDays(1));
      }
      return status;
    }

    @Query
    public String status() {
      return status;
    }
  }

  @ParameterizedTest
  @CsvSource({"DE, COMPLETED", "FR, RUNNING"})
  void aQueryReplaysARefusedContinuation(String country, RunStatus status) {
    RacingCluster cluster =
        stored(6, DeployedCluster.build(Moving.class, (BooleanSupplier) () -> true));
    cluster.deployed.start("w", "{'country':'" + country + "'}");
    cluster.deployed.deploy(DeployedCluster.build(Moving.class, (BooleanSupplier) () -> false));
    assertThat(cluster.run().summary().status()).isEqualTo(status);

    try (QueryTask query =
        cluster
            .nodes
            .engine(cluster.nodes.leader())
            .views()
            .beginQuery(new Request.Query("w", "status", DeployedCluster.json("null")))) {
      var _ = query.advance();
      cluster.nodes.settle();
      assertThat(query.advance()).isEqualTo(QueryTask.Step.READY);
      assertThat(((Answer.Answered) query.execute()).json()).asString().isEqualTo("\"refused\"");
    }
  }
}
