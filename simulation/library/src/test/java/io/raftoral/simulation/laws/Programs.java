package io.raftoral.simulation.laws;

import io.raftoral.simulation.laws.Program.Statement;
import io.raftoral.simulation.laws.Program.Topology;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Tuple;
import net.jqwik.api.sessions.JqwikSession;

/** Generates small programs, in which any construct nests in any other. */
public final class Programs {
  private Programs() {}

  /**
   * Returns the seeds in the property {@code laws.seeds}: a range such as {@code 1..100}, or one
   * seed.
   */
  public static List<Long> seeds(String defaultRange) {
    String[] ends = System.getProperty("laws.seeds", defaultRange).split("\\.\\.", 2);
    return LongStream.rangeClosed(Long.parseLong(ends[0]), Long.parseLong(ends[ends.length - 1]))
        .boxed()
        .toList();
  }

  /**
   * Returns the program of a seed. One seed in eight may contain mistakes, and odd seeds combine
   * the ways in which branches and runs end.
   */
  static Program of(long seed) {
    if (seed % 2 == 1) {
      return withEndings(seed);
    }
    Set<Construct> grammar = EnumSet.allOf(Construct.class);
    grammar.removeIf(construct -> construct.isMistake() && seed % 8 != 0);
    Program program = of(seed, grammar, grammar);
    return seed % 4 == 0
        ? program
        : Program.parse(program.toString().replace("BOUNDED_ALL", "ALL_SETTLED"));
  }

  /** Returns the program of a seed, with the given constructs in its main code and its handler. */
  public static synchronized Program of(long seed, Set<Construct> main, Set<Construct> handler) {
    // Consecutive seeds of Random start with similar values.
    Random random = new Random(new SplittableRandom(seed).nextLong());
    List<Program> result = new ArrayList<>();
    JqwikSession.run(() -> result.add(programs(main, handler).generator(1).next(random).value()));
    return result.getFirst();
  }

  /** Returns a program in which most statements are in sagas or cleanup, or continue as new. */
  static Program withEndings(long seed) {
    Set<Construct> grammar =
        EnumSet.of(
            Construct.CALL,
            Construct.THROW,
            Construct.SLEEP,
            Construct.AWAIT_FLAG,
            Construct.CONTINUE,
            Construct.CATCH_DECLINED,
            Construct.FINALLY,
            Construct.SAGA,
            Construct.ANY,
            Construct.RACE);
    Random random = new Random(new SplittableRandom(seed).nextLong());
    Program base = of(seed, grammar, grammar);
    String text =
        new Program(
                base.topology(),
                base.start(),
                base.change(),
                base.ending(),
                mayContinue(base.main(), random),
                mayContinue(base.handler(), random))
            .toString();
    return Program.parse(
        Pattern.compile("\\b(CALL|CONTINUE)\\b")
            .matcher(text)
            .replaceAll(match ->
                match.group().equals("CALL") && random.nextInt(5) == 0
                    ? "RACE{%s}{%s}".formatted(mayCleanUp(random), mayCleanUp(random))
                    : mayCleanUp(random)));
  }

  private static List<Statement> mayContinue(List<Statement> block, Random random) {
    Statement last = new Statement(Construct.CONTINUE, List.of());
    return random.nextInt(3) == 0 ? Stream.concat(block.stream(), Stream.of(last)).toList() : block;
  }

  /** Returns a replacement for the statement {@code $1}. */
  private static String mayCleanUp(Random random) {
    return switch (random.nextInt(5)) {
      case 0 -> "FINALLY{$1}{CALL}";
      case 1 -> "SAGA{FINALLY{$1}{CALL}}{}";
      case 2 -> "SAGA{FINALLY{$1}{SLEEP}}{}";
      default -> "$1";
    };
  }

  /** Returns a program of calls and control flow, in which each saga begins with a call. */
  static Program withSagas(long seed) {
    Set<Construct> grammar =
        EnumSet.of(
            Construct.CALL,
            Construct.FAIL,
            Construct.EXHAUST_RETRIES,
            Construct.THROW,
            Construct.SLEEP,
            Construct.CONTINUE,
            Construct.SAGA,
            Construct.CATCH_DECLINED,
            Construct.ALL,
            Construct.RACE,
            Construct.CHILD);
    Program program = of(seed, grammar, without(grammar, Construct.CONTINUE));
    return Program.parse(program.toString().replace("SAGA{", "SAGA{CALL "));
  }

  private static Arbitrary<Program> programs(Set<Construct> main, Set<Construct> handler) {
    // A handler that signals its own run would never stop.
    Set<Construct> inHandler = without(handler, Construct.SIGNAL_MAIN);
    return Combinators.combine(
            Arbitraries.frequency(
                Tuple.of(27, Topology.ONE_NODE),
                Tuple.of(2, Topology.THREE_NODES),
                Tuple.of(1, Topology.THREE_OWNERS)),
            Arbitraries.frequency(
                Tuple.of(3, Program.Start.PLAIN), Tuple.of(1, Program.Start.WITH_SIGNAL)),
            Arbitraries.of(Program.Change.class),
            Arbitraries.of(Program.Ending.class),
            between(2, 9).flatMap(size -> blocks(size, main)),
            between(0, 3).flatMap(size -> blocks(size, inHandler)))
        .as(Program::new);
  }

  /** Generates blocks of {@code size} statements, including nested ones. */
  private static Arbitrary<List<Statement>> blocks(int size, Set<Construct> grammar) {
    if (size == 0) {
      return Arbitraries.just(List.of());
    }
    return between(1, size)
        .flatMap(first ->
            Combinators.combine(statements(first, grammar), blocks(size - first, grammar))
                .as((head, tail) -> Stream.concat(Stream.of(head), tail.stream()).toList()));
  }

  private static Arbitrary<Statement> statements(int size, Set<Construct> grammar) {
    return Arbitraries.frequency(
            grammar.stream()
                .sorted()
                .filter(construct -> construct.roles.isEmpty() == (size == 1))
                .map(construct -> Tuple.of(construct.weight, construct))
                .toList())
        .flatMap(construct ->
            nestedBlocks(construct, size - 1, grammar)
                .map(blocks -> new Statement(construct, blocks)));
  }

  private static Arbitrary<List<List<Statement>>> nestedBlocks(
      Construct construct, int size, Set<Construct> grammar) {
    // Only the main branch and its handlers can continue as new.
    Set<Construct> nested = construct.forks() ? without(grammar, Construct.CONTINUE) : grammar;
    return switch (construct.roles.size()) {
      case 0 -> Arbitraries.just(List.of());
      case 1 -> blocks(size, nested).map(List::of);
      default ->
          between(1, size)
              .flatMap(first ->
                  Combinators.combine(blocks(first, nested), blocks(size - first, nested))
                      .as(List::of));
    };
  }

  private static Arbitrary<Integer> between(int min, int max) {
    return Arbitraries.of(Stream.iterate(min, i -> i <= max, i -> i + 1).toList());
  }

  private static Set<Construct> without(Set<Construct> grammar, Construct excluded) {
    Set<Construct> rest = EnumSet.copyOf(grammar);
    rest.remove(excluded);
    return rest;
  }
}
