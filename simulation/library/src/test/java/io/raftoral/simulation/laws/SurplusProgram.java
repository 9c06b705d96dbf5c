package io.raftoral.simulation.laws;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * A generated payment workflow whose declarations are truthful. Every statement has a number, and
 * every payment a step of its own, so that a warning can be matched with its calls.
 *
 * @param roots the entry method, the update handler and the signal handler
 */
record SurplusProgram(List<Statement> roots) {
  /** Lower seeds reproduce saved counterexamples. */
  static final long FIRST_PAIRING_SEED = 100_000;

  /** The statements, each with its weight and its number of blocks. */
  enum Kind {
    MAIN(0, 1),
    UPDATE(0, 1),
    SIGNAL(0, 1),
    PAY(16, 0),
    READ(4, 0),
    SLEEP(3, 0),
    /** A sleep that is shorter than a slow call. */
    NAP(2, 0),
    THROW(2, 0),
    CONTINUE(1, 0),
    SAGA(8, 1),
    CHILD(5, 1),
    CATCH(2, 1),
    SHIELD(2, 1),
    /** Shielded cleanup follows the block in a {@code finally}. */
    CLEANUP(1, 1),
    ALL(4, 2),
    ANY(4, 2),
    RACE(4, 2);

    final int weight;
    final int blocks;

    Kind(int weight, int blocks) {
      this.weight = weight;
      this.blocks = blocks;
    }

    boolean forks() {
      return blocks == 2;
    }
  }

  /** How the enclosing saga of the same run undoes a payment, a child or an inner saga. */
  enum Cover {
    NONE,
    BEFORE,
    AFTER,
    /** With {@code saga.step}. */
    PAIRED,
    /** An empty compensation, registered before: the work needs no undoing. */
    EMPTY
  }

  /** The options of a step, each chosen for one step in {@code rarity}. */
  enum Option {
    REJECTS_LATE_REQUESTS(2),
    NOT_EXECUTED_ON_DOWN(2),
    NOT_ON_LOST_REPLY(10),
    INTERRUPTIBLE(5),
    AT_MOST_ONCE(8),
    ON_WORKER(8),
    DEFAULT_RETRIES(4);

    final int rarity;

    Option(int rarity) {
      this.rarity = rarity;
    }
  }

  record Statement(
      int id, Kind kind, Cover cover, Set<Option> options, List<List<Statement>> blocks) {
    boolean has(Option option) {
      return options.contains(option);
    }

    /** Returns this statement and all that it contains. */
    Stream<Statement> tree() {
      return Stream.concat(
          Stream.of(this), blocks.stream().flatMap(List::stream).flatMap(Statement::tree));
    }

    Stream<Statement> payments() {
      return tree().filter(each -> each.kind == Kind.PAY);
    }

    /** The name of its step, or the ID of its child. */
    String name() {
      return switch (kind) {
        case PAY -> "charge" + id + (has(Option.ON_WORKER) ? "OnWorker" : "");
        case READ -> "read" + id;
        default -> "child" + id;
      };
    }

    @Override
    public String toString() {
      return kind
          + "#"
          + id
          + (cover == Cover.NONE ? "" : ":" + cover)
          + (options.isEmpty() ? "" : options.toString().replace('[', '(').replace(']', ')'))
          + blocks.stream().map(List::toString).collect(joining());
    }
  }

  /** Where a block is, which limits its statements. */
  private record Place(boolean inSaga, boolean mayContinue, boolean hasEmptyCover) {}

  private static final class Generator {
    private final SplittableRandom random;
    private final boolean pairs;
    private int lastId;

    Generator(long seed) {
      pairs = seed >= FIRST_PAIRING_SEED;
      random = new SplittableRandom(seed);
    }

    Statement root(Kind kind, int size) {
      Place place = new Place(false, kind == Kind.MAIN, false);
      int id = ++lastId;
      List<Statement> block =
          size > 0 && random.nextInt(5) < 2
              ? List.of(statement(Kind.SAGA, List.of(size), place))
              : block(size, place);
      return new Statement(id, kind, Cover.NONE, Set.of(), List.of(block));
    }

    private List<Statement> block(int size, Place place) {
      List<Statement> block = new ArrayList<>();
      for (int left = size; left > 0; ) {
        int nestable = --left;
        List<Kind> kinds =
            Stream.of(Kind.values())
                .filter(kind -> kind.blocks <= nestable)
                .filter(kind -> kind != Kind.CONTINUE || place.mayContinue)
                .filter(kind -> kind != Kind.THROW && kind != Kind.CONTINUE || nestable == 0)
                .flatMap(kind -> Stream.generate(() -> kind).limit(kind.weight))
                .toList();
        Kind kind = kinds.get(random.nextInt(kinds.size()));
        List<Integer> sizes = new ArrayList<>();
        for (int later = kind.blocks - 1; later >= 0; later--) {
          sizes.add(1 + random.nextInt(left - later));
          left -= sizes.getLast();
        }
        block.add(statement(kind, sizes, place));
      }
      return block;
    }

    private Statement statement(Kind kind, List<Integer> sizes, Place place) {
      int id = ++lastId;
      Cover cover = place.inSaga ? cover(kind) : Cover.NONE;
      Place inner =
          new Place(
              kind == Kind.SAGA || (place.inSaga && kind != Kind.CHILD),
              place.mayContinue && !kind.forks() && kind != Kind.CHILD,
              place.hasEmptyCover || cover == Cover.EMPTY);
      Set<Option> options = EnumSet.noneOf(Option.class);
      if (kind == Kind.PAY) {
        Stream.of(Option.values())
            .filter(option -> random.nextInt(option.rarity) == 0)
            .forEach(options::add);
        if (inner.hasEmptyCover) {
          // The bank never learns of an empty compensation.
          options.remove(Option.REJECTS_LATE_REQUESTS);
        }
      }
      return new Statement(
          id, kind, cover, options, sizes.stream().map(size -> block(size, inner)).toList());
    }

    private Cover cover(Kind kind) {
      int draw = random.nextInt(10);
      if (pairs && draw < 4 && (kind == Kind.PAY || kind == Kind.CHILD)) {
        return Cover.PAIRED;
      }
      return switch (kind) {
        case PAY, CHILD ->
            draw < 7 ? Cover.BEFORE : draw < 8 ? Cover.AFTER : draw < 9 ? Cover.EMPTY : Cover.NONE;
        case SAGA -> draw < 6 ? Cover.NONE : draw < 8 ? Cover.AFTER : Cover.BEFORE;
        default -> Cover.NONE;
      };
    }
  }

  /** Returns a program of up to seven main statements. A third have each kind of handler. */
  static SurplusProgram of(long seed) {
    Generator generator = new Generator(seed);
    SplittableRandom random = generator.random;
    while (true) {
      generator.lastId = 0;
      SurplusProgram program =
          new SurplusProgram(
              List.of(
                  generator.root(Kind.MAIN, random.nextInt(1, 8)),
                  generator.root(Kind.UPDATE, random.nextInt(3) == 0 ? random.nextInt(1, 4) : 0),
                  generator.root(Kind.SIGNAL, random.nextInt(3) == 0 ? random.nextInt(1, 4) : 0)));
      if (program.statements().anyMatch(each -> each.kind == Kind.PAY)) {
        return program;
      }
    }
  }

  Stream<Statement> statements() {
    return roots.stream().flatMap(Statement::tree);
  }

  Statement root(Kind kind) {
    return roots.stream().filter(each -> each.kind == kind).findFirst().orElseThrow();
  }

  @Override
  public String toString() {
    return roots.stream().map(Statement::toString).collect(joining(" "));
  }
}
