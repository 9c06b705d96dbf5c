package io.raftoral.simulation.laws;

import io.raftoral.simulation.laws.Program.Change;
import io.raftoral.simulation.laws.Program.Start;
import io.raftoral.simulation.laws.Program.Topology;
import io.raftoral.simulation.laws.ProgramSource.Dialect;
import io.raftoral.workflow.internal.base.OldRules;
import java.util.EnumSet;
import java.util.Set;
import java.util.SplittableRandom;

/** A generated program for an older release, and the rules with which its runs start. */
record UpgradeCase(long seed, Era era, Dialect dialect, Program program) {
  /** Each scheduler and edition in its first format and in 0.10.0's, and edition 1 in between. */
  @SuppressWarnings("ImmutableEnumChecker") // a record of primitives
  enum Era {
    THREADS_IN_FORMAT_1(OldRules.THREADS.inFormat(1)),
    THREADS_IN_FORMAT_10(OldRules.THREADS.inFormat(10)),
    EDITION_1_IN_FORMAT_5(OldRules.EDITION_1.inFormat(5)),
    EDITION_1_IN_FORMAT_7(OldRules.EDITION_1.inFormat(7)),
    EDITION_1_IN_FORMAT_10(OldRules.EDITION_1.inFormat(10)),
    EDITION_2_IN_FORMAT_6(OldRules.EDITION_2.inFormat(6)),
    EDITION_2_IN_FORMAT_10(OldRules.EDITION_2.inFormat(10)),
    EDITION_3_IN_FORMAT_10(OldRules.ofEdition(3).inFormat(10));

    final OldRules rules;

    Era(OldRules rules) {
      this.rules = rules;
    }
  }

  /** Under {@code THREADS}, branches run in parallel and cannot share mutable state. */
  private static final Set<Construct> SHARED_WRITES =
      Set.of(Construct.ASSIGN, Construct.ASSIGN_PLAIN, Construct.VERSION);

  /** Any eight consecutive seeds cover all eras. */
  static UpgradeCase of(long seed) {
    SplittableRandom random = new SplittableRandom(seed).split();
    Era era = Era.values()[Math.floorMod(seed, Era.values().length)];
    Program base = era.rules.cooperative() ? cooperative(seed, random) : forThreads(seed);
    if (random.nextBoolean()) {
      // The grammar alone has too few backoffs.
      base = Program.parse(base.toString().replaceFirst("\\bCALL\\b", "FLAKY"));
    }
    Program program =
        new Program(
            OutageScenario.pick(
                random,
                Topology.ONE_NODE,
                Topology.ONE_NODE,
                Topology.ONE_NODE,
                Topology.THREE_NODES,
                Topology.THREE_OWNERS),
            random.nextInt(3) == 0 ? Start.WITH_SIGNAL : Start.PLAIN,
            Change.REBUILD,
            base.ending(),
            base.main(),
            base.handler());
    boolean canRecordNotes = era.rules.cooperative() || !program.has(Construct::forks);
    Dialect dialect =
        new Dialect(
            era.rules.edition() > 1 || random.nextInt(4) == 0,
            random.nextInt(3) == 0,
            canRecordNotes && random.nextBoolean());
    return new UpgradeCase(seed, era, dialect, program);
  }

  private static Program cooperative(long seed, SplittableRandom random) {
    return random.nextBoolean()
        ? Programs.withEndings(seed)
        : Programs.of(seed, grammar(), grammar());
  }

  /** A handler can neither wait nor take a step. */
  private static Program forThreads(long seed) {
    Set<Construct> main = grammar();
    main.removeAll(SHARED_WRITES);
    Set<Construct> handler =
        EnumSet.of(Construct.ASSIGN, Construct.THROW, Construct.CATCH_DECLINED);
    return Programs.of(seed, main, handler);
  }

  /** Omits side effects that write to the workflow's state, which any kill loses. */
  private static Set<Construct> grammar() {
    return EnumSet.complementOf(
        EnumSet.of(Construct.EFFECT_WRITES_FIELD, Construct.EFFECT_WRITES_ARGUMENT));
  }

  String source() {
    return ProgramSource.renderOld(program, dialect);
  }
}
