package io.raftoral.simulation.laws;

import io.raftoral.simulation.cluster.PatchingLoader;
import io.raftoral.simulation.cluster.PatchingLoader.CallPatch;
import io.raftoral.simulation.laws.UpgradeLaws.Law;
import io.raftoral.simulation.laws.UpgradeSearch.Violation;
import io.raftoral.workflow.internal.base.RecordedRule;
import java.lang.constant.ClassDesc;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The bugs that the search of upgrades must find. Each gives a {@link RecordedRule} to all runs
 * after the upgrade, as deleting its row would, and must violate one particular law. Its
 * <i>focus</i> lists patterns that an {@link UpgradeCase} must contain, which only saves time.
 */
@SuppressWarnings("ImmutableEnumChecker") // List.of
public enum PlantedUpgradeBug {
  KEYS_GAIN_THE_CLUSTER_ID(RecordedRule.CLUSTER_ID_IN_KEYS, Law.NO_KEY_CHANGES, "FORMAT_1,"),
  RETRIES_SHARE_ONE_KEY(
      RecordedRule.STEP_DEFAULTS, Law.NO_KEY_CHANGES, "EDITION_[12] (FLAKY|EXHAUST_RETRIES)"),
  FAILED_STEP_IS_RETRIED(
      RecordedRule.STEP_DEFAULTS, Law.LEDGER_IS_UNCHANGED, "EDITION_[12] statesRetry=false FAIL"),
  UNSHIELDED_CLEANUP_IS_REFUSED(
      RecordedRule.PERSISTENT_CANCELLATION,
      Law.NO_STEP_IN_FLIGHT_IS_SKIPPED,
      "EDITION_1 shieldsCleanup=false recordsNotes=false FINALLY"),
  START_MESSAGE_IS_HANDLED_LATER(
      RecordedRule.EAGER_START_MESSAGES, Law.NO_RUN_BLOCKS, "EDITION_1 WITH_SIGNAL"),
  SERVICE_CALL_BECOMES_A_STEP(
      RecordedRule.SERVICE_STEPS, Law.NO_RUN_BLOCKS, "(THREADS|EDITION_1) SERVICE"),
  HANDLER_FAILURE_MISSES_THE_MAIN_CODE(
      RecordedRule.ISOLATED_HANDLER_FAILURES,
      Law.OUTCOME_IS_UNCHANGED,
      "EDITION_1 \\s\\{[^{]*THROW[^{]*}]$");

  private static final String PATCHED_CLASS = "engine.state.model.ExecutionRules";
  private static final int SEEDS = 2_000;

  private static volatile @Nullable RecordedRule forced;

  private final RecordedRule rule;
  private final Law law;
  private final List<Pattern> focus;

  PlantedUpgradeBug(RecordedRule rule, Law law, String focus) {
    this.rule = rule;
    this.law = law;
    this.focus = Stream.of(focus.split(" ")).map(Pattern::compile).toList();
  }

  /** Returns the loader of the engine that has the bugs. Fails if the patch no longer applies. */
  static ClassLoader plantAll() throws ClassNotFoundException {
    CallPatch patch =
        new CallPatch(
            PATCHED_CLASS,
            "has",
            "appliesTo",
            (code, call) ->
                code.invokestatic(
                    ClassDesc.of(PlantedUpgradeBug.class.getName()),
                    "appliesTo",
                    call.typeSymbol().insertParameterTypes(0, call.owner().asSymbol())));
    ClassLoader loader = new PatchingLoader(List.of(patch));
    Class.forName("io.raftoral.workflow.internal." + PATCHED_CLASS, true, loader);
    return loader;
  }

  /** Replaces {@link RecordedRule#appliesTo} in that loader. */
  public static boolean appliesTo(
      RecordedRule rule, int edition, int runFormat, int journalFormat) {
    return rule == forced || rule.appliesTo(edition, runFormat, journalFormat);
  }

  /**
   * Returns the first violation of a seed that passes without the bug, or an empty string. Call it
   * in that loader.
   */
  public static String find(String name, Path directory) {
    PlantedUpgradeBug bug = valueOf(name);
    return new UpgradeSearch(directory, upgraded -> forced = upgraded ? bug.rule : null)
        .violations(LongStream.rangeClosed(1, SEEDS).filter(bug::isInFocus).boxed())
        .filter(violation -> violation.law() == bug.law)
        .filter(violation ->
            new UpgradeSearch(directory)
                .violations(Stream.of(violation.seed()))
                .findAny()
                .isEmpty())
        .findFirst()
        .map(Violation::toString)
        .orElse("");
  }

  private boolean isInFocus(long seed) {
    String description = UpgradeCase.of(seed).toString();
    return focus.stream().allMatch(pattern -> pattern.matcher(description).find());
  }
}
