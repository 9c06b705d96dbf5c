package io.raftoral.simulation.laws;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * A generated workflow that pays for items at the {@link Bank}. An item is named by its statement's
 * tag. Inside a saga, each payment first registers its refund, as the manual teaches.
 */
record PaymentProgram(Form form, List<Step> main) {
  /** The options of the side effects. */
  enum Form {
    /** Only timeouts and retries: a cancellation interrupts a charge. */
    PLAIN,
    /** A charge finishes after a cancellation. */
    FINISHING,
    /** Also {@code thenWait}. */
    WAITING
  }

  /** The statements, each with its weight and its number of blocks. */
  enum Kind {
    PAY(10, 0),
    /** Two calls with equal arguments, which only their keys tell apart. */
    PAY_TWICE(3, 0),
    PAY_ON_WORKER(3, 0),
    PAY_AT_MOST_ONCE(2, 0),
    PAY_WITH_TOTAL_TIMEOUT(2, 0),
    /** A child pays after a timer, and its parent refunds. */
    PAY_IN_CHILD(3, 0),
    PAY_WITH_REFUND_IN_CHILD(2, 0),
    /** The refund needs a permit from a queue that is paused for hours. */
    PAY_WITH_QUEUED_REFUND(1, 0),
    SLEEP(3, 0),
    THROW(1, 0),
    SAGA(4, 1),
    CHILD(2, 1),
    CATCH(1, 1),
    ALL(2, 2),
    /** Races the block against a timer of one second. */
    RACE(1, 1);

    final int weight;
    final int blocks;

    Kind(int weight, int blocks) {
      this.weight = weight;
      this.blocks = blocks;
    }

    Step of(Step... block) {
      return new Step(this, blocks == 0 ? List.of() : List.of(List.of(block)));
    }
  }

  record Step(Kind kind, List<List<Step>> blocks) {
    boolean has(Kind wanted) {
      return kind == wanted || blocks.stream().flatMap(List::stream).anyMatch(s -> s.has(wanted));
    }

    @Override
    public String toString() {
      return kind + blocks.stream().map(List::toString).collect(joining());
    }
  }

  /** Returns a program of up to six statements. Half of the programs are one saga. */
  static PaymentProgram of(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    Form form = Form.values()[Math.floorMod(seed, Form.values().length)];
    List<Step> block;
    do {
      block = block(random, random.nextInt(1, 6));
    } while (!block.toString().contains("PAY"));
    return new PaymentProgram(
        form, random.nextBoolean() ? block : List.of(new Step(Kind.SAGA, List.of(block))));
  }

  private static List<Step> block(SplittableRandom random, int size) {
    List<Step> block = new ArrayList<>();
    for (int left = size; left > 0; ) {
      int nestable = --left;
      List<Kind> kinds =
          Stream.of(Kind.values())
              .filter(kind -> kind.blocks <= nestable)
              .flatMap(kind -> Stream.generate(() -> kind).limit(kind.weight))
              .toList();
      Kind kind = kinds.get(random.nextInt(kinds.size()));
      List<List<Step>> blocks = new ArrayList<>();
      for (int later = kind.blocks - 1; later >= 0; later--) {
        int nested = 1 + random.nextInt(left - later);
        blocks.add(block(random, nested));
        left -= nested;
      }
      block.add(new Step(kind, blocks));
    }
    return block;
  }

  boolean has(Kind kind) {
    return main.stream().anyMatch(step -> step.has(kind));
  }

  @Override
  public String toString() {
    return form + " " + main;
  }
}
