package io.raftoral.simulation.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.workload.Program.Block;
import io.raftoral.simulation.world.SimRandom;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProgramTest {

  @Test
  void blockParsingIgnoresNestedBracketsAndSeparators() {
    assertThat(Block.at("a(b|<c|d>|[e])f", 1))
        .isEqualTo(new Block(List.of("b", "<c|d>", "[e]"), 13));
    assertThat(Block.at("+ab;c", 0)).isEqualTo(new Block(List.of("ab"), 3));
  }

  /** Parses a program and its nested blocks. Throws if a bracket is not closed. */
  private static void parseRecursively(String program) {
    for (int i = 0; i < program.length(); i++) {
      if ("(<{[+*".indexOf(program.charAt(i)) >= 0) {
        Block block = Block.at(program, i);
        block.parts().forEach(ProgramTest::parseRecursively);
        i = block.end();
      }
      assertThat(program.charAt(i)).isNotEqualTo('|');
    }
  }

  @Test
  void everyGeneratedProgramParses() {
    for (long seed = 1; seed <= 2_000; seed++) {
      parseRecursively(Program.draw(SimRandom.named(seed, "program")));
    }
  }

  @Test
  void signalsKeepTheirOrderUnlessBranchesCompeteForThem() {
    assertThat(Program.receivesInOrder("as[S]p(a|b)")).isTrue();
    assertThat(Program.receivesInOrder("a(s|b)")).isFalse();
    assertThat(Program.signals("as[S]p(s|b)")).isEqualTo(4);
  }
}
