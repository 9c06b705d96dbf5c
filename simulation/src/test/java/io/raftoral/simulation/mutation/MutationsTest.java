package io.raftoral.simulation.mutation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.classfile.ClassFile;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MutationsTest {

  @ParameterizedTest
  @ValueSource(strings = {"raft.log.RaftLog", "storage.log.StoredGroupLog", "raft.Leader"})
  void everyMutantChangesTheClassAndPassesVerification(String name) {
    for (String className : ProductionClasses.named(name)) {
      byte[] original = ProductionClasses.bytes(className);
      for (Mutant mutant : Mutations.of(original)) {
        byte[] mutated = Mutations.apply(original, mutant);
        assertThat(mutated).as(mutant.toString()).isNotEqualTo(original);
        assertThat(ClassFile.of().verify(mutated)).as(mutant.toString()).isEmpty();
      }
    }
  }

  @Test
  void mutantEncodingRoundTrips() {
    List<Mutant> mutants = Mutations.of(ProductionClasses.bytes("io.raftoral.raft.log.RaftLog"));
    assertThat(mutants)
        .hasSizeGreaterThan(50)
        .allSatisfy(mutant -> assertThat(Mutant.parse(mutant.encoded())).isEqualTo(mutant));
  }

  @Test
  void packageNameSelectsItsClassesAndUnknownNameIsRejected() {
    assertThat(ProductionClasses.named("raft.log")).contains("io.raftoral.raft.log.RaftLog");
    assertThatThrownBy(() -> ProductionClasses.named("raft.nowhere"))
        .hasMessageContaining("no such class or package");
  }
}
