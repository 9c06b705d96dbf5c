package io.raftoral.simulation.laws;

import static java.util.stream.Collectors.joining;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A generated workflow, and the circumstances in which it runs. Its string form, such as {@code
 * ONE_NODE PLAIN MARKER RETURN {SAGA{FAIL}{}} {CALL}}, can be {@linkplain #parse parsed}.
 *
 * @param handler the body of both the signal handler and the update handler
 */
public record Program(
    Topology topology,
    Start start,
    Change change,
    Ending ending,
    List<Statement> main,
    List<Statement> handler) {

  /** The cluster. A single node is several times faster, and replays the run after a crash. */
  public enum Topology {
    ONE_NODE,
    THREE_NODES,
    THREE_OWNERS
  }

  /** How a client starts the run. */
  public enum Start {
    PLAIN,
    WITH_SIGNAL
  }

  /** How the next build differs. */
  public enum Change {
    /** Adds a handler, and steps that {@code changed} guards. */
    MARKER,
    /** Only compiles the same source again. */
    REBUILD,
    /** Appends an unguarded step to the handler and the entry method, which is incompatible. */
    UNGUARDED
  }

  /** What the entry method does last. */
  public enum Ending {
    RETURN,
    AWAIT_HANDLERS,
    /** Processes the handler's work queue until it stays empty for some time. */
    DRAIN_UNTIL_IDLE,
    /** Processes that queue until it is empty. */
    DRAIN
  }

  /** A construct with one block for each of its roles. */
  public record Statement(Construct construct, List<List<Statement>> blocks) {
    @Override
    public String toString() {
      return construct + blocks.stream().map(Program::format).collect(joining());
    }
  }

  /** Returns the constructs of all statements, including nested ones. */
  public Stream<Construct> constructs() {
    return Stream.concat(constructs(main), constructs(handler));
  }

  private static Stream<Construct> constructs(List<Statement> block) {
    return block.stream()
        .flatMap(each ->
            Stream.concat(
                Stream.of(each.construct), each.blocks.stream().flatMap(Program::constructs)));
  }

  boolean has(Predicate<Construct> test) {
    return constructs().anyMatch(test);
  }

  boolean has(Construct... any) {
    return has(List.of(any)::contains);
  }

  /** Whether a compensation or a {@code finally} block awaits a condition. */
  boolean awaitsInCleanup() {
    return awaitsInCleanup(main) || awaitsInCleanup(handler);
  }

  boolean awaitsInHandler() {
    return constructs(handler).anyMatch(Construct.AWAIT_FLAG::equals);
  }

  private static boolean awaitsInCleanup(List<Statement> block) {
    return block.stream()
        .anyMatch(each ->
            each.blocks.stream().anyMatch(Program::awaitsInCleanup)
                || ((each.construct == Construct.SAGA || each.construct == Construct.FINALLY)
                    && constructs(each.blocks.getLast()).anyMatch(Construct.AWAIT_FLAG::equals)));
  }

  /** Whether a delay of a few seconds can change the order of the program's steps. */
  boolean isTimingDependent() {
    return has(Construct::forks)
        || has(Construct.SIGNAL_MAIN, Construct.CANCELLED_CHILD, Construct.UNAWAITED_CHILD)
        || (start == Start.WITH_SIGNAL && !handler.isEmpty());
  }

  /** Returns the programs that are one simplification away. */
  Stream<Program> shrink() {
    return Stream.of(
            Stream.of(
                new Program(Topology.ONE_NODE, start, change, ending, main, handler),
                new Program(topology, start, change, ending, main, List.of()),
                new Program(topology, start, change, ending, List.of(), handler),
                new Program(topology, Start.PLAIN, change, ending, main, handler),
                new Program(topology, start, change, Ending.RETURN, main, handler)),
            shrink(main).map(block -> new Program(topology, start, change, ending, block, handler)),
            shrink(handler).map(block -> new Program(topology, start, change, ending, main, block)))
        .flatMap(programs -> programs)
        .filter(program -> !program.equals(this))
        .distinct();
  }

  private static Stream<List<Statement>> shrink(List<Statement> block) {
    return IntStream.range(0, block.size())
        .boxed()
        .flatMap(i -> replacements(block.get(i)).stream().map(each -> splice(block, i, each)));
  }

  private static List<List<Statement>> replacements(Statement statement) {
    List<List<Statement>> replacements = new ArrayList<>();
    replacements.add(List.of());
    replacements.addAll(statement.blocks);
    for (int i = 0; i < statement.blocks.size(); i++) {
      for (List<Statement> smaller : shrink(statement.blocks.get(i)).toList()) {
        var blocks = splice(statement.blocks, i, List.of(smaller));
        replacements.add(List.of(new Statement(statement.construct, blocks)));
      }
    }
    return replacements;
  }

  private static <T> List<T> splice(List<T> list, int index, List<T> replacement) {
    List<T> result = new ArrayList<>(list);
    result.remove(index);
    result.addAll(index, replacement);
    return result;
  }

  /** Parses the result of {@link #toString}. */
  public static Program parse(String text) {
    Deque<String> tokens =
        new ArrayDeque<>(
            Pattern.compile("\\w+|[{}]").matcher(text).results().map(MatchResult::group).toList());
    return new Program(
        Topology.valueOf(tokens.remove()),
        Start.valueOf(tokens.remove()),
        Change.valueOf(tokens.remove()),
        Ending.valueOf(tokens.remove()),
        parseBlock(tokens),
        parseBlock(tokens));
  }

  private static List<Statement> parseBlock(Deque<String> tokens) {
    if (!tokens.remove().equals("{")) {
      throw new IllegalArgumentException("expected a block before " + tokens);
    }
    List<Statement> block = new ArrayList<>();
    for (String token = tokens.remove(); !token.equals("}"); token = tokens.remove()) {
      Construct construct = Construct.valueOf(token);
      block.add(
          new Statement(construct, construct.roles.stream().map(_ -> parseBlock(tokens)).toList()));
    }
    return block;
  }

  private static String format(List<Statement> block) {
    return block.stream().map(Statement::toString).collect(joining(" ", "{", "}"));
  }

  @Override
  public String toString() {
    return "%s %s %s %s %s %s"
        .formatted(topology, start, change, ending, format(main), format(handler));
  }
}
