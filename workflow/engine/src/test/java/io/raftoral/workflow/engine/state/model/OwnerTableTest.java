package io.raftoral.workflow.engine.state.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.engine.state.codec.KeyLayout;
import io.raftoral.workflow.engine.state.model.Command.AssignSlots.Assignment;
import io.raftoral.workflow.wire.Holder;
import io.raftoral.workflow.wire.TypeVersion;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class OwnerTableTest {
  private static final Holder ONE = new Holder(1, 7);
  private static final TypeVersion RENDER = new TypeVersion("render", 2);

  private final OwnerTable first =
      OwnerTable.NONE.withAssignments(List.of(new Assignment(new BitSet(), ONE)), 0, 3);

  @Test
  void aTypeGetsItsOwnInitiallyUnownedSlots() {
    OwnerTable table = first.withTypes(List.of(RENDER), 3);
    assertThat(table.version()).isEqualTo(4);
    int slot = table.slot("w", "render", 2);
    assertThat(table.type(slot)).isEqualTo(RENDER);
    assertThat(table.owner(slot)).isEqualTo(Holder.NOBODY);
    assertThat(table.slot("w", "render", 1)).isEqualTo(KeyLayout.slot("w"));
    assertThat(table.owner(KeyLayout.slot("w"))).isEqualTo(ONE);

    OwnerTable given =
        table.withAssignments(
            List.of(new Assignment(table.slots(RENDER), ONE)), table.version(), 3);
    assertThat(given.owner(slot)).isEqualTo(ONE);
    assertThat(given.epoch(slot)).isEqualTo(Epoch.of(5));
    assertThat(given.epoch(KeyLayout.slot("w"))).isEqualTo(Epoch.of(3));
    assertThat(given.shares()).containsExactly(Map.entry(ONE, OwnerTable.SLOTS));
    assertThat(OwnerTable.decode(given.encode())).isEqualTo(given);
  }

  @Test
  void aTypeIsAddedOnceAndOnlyToAnExistingOwnerTable() {
    OwnerTable table = first.withTypes(List.of(RENDER, RENDER), 3);
    assertThat(table.withTypes(List.of(RENDER), 9)).isSameAs(table);
    assertThat(OwnerTable.NONE.withTypes(List.of(RENDER), 1)).isSameAs(OwnerTable.NONE);
  }

  @Test
  void theNumberOfTypesIsBounded() {
    List<TypeVersion> many =
        IntStream.rangeClosed(1, 2 * OwnerTable.MAX_TYPES)
            .mapToObj(version -> new TypeVersion("t", version))
            .toList();
    OwnerTable table = first.withTypes(many, 3);
    assertThat(table.types()).hasSize(OwnerTable.MAX_TYPES);
    assertThat(table.slot("w", "t", 2 * OwnerTable.MAX_TYPES)).isEqualTo(KeyLayout.slot("w"));
    assertThat(OwnerTable.decode(table.encode())).isEqualTo(table);
  }

  @Test
  void aSlotFromANewerTableIsUnowned() {
    int slot = first.withTypes(List.of(RENDER), 3).slot("w", "render", 2);
    assertThat(first.owner(slot)).isEqualTo(Holder.NOBODY);
    assertThat(first.type(slot)).isNull();
  }

  @Test
  void mutatingAReturnedSlotSetDoesNotChangeOwnership() {
    Holder other = new Holder(2, 7);
    BitSet some = new BitSet();
    some.set(3, 9);
    OwnerTable table =
        first
            .withAssignments(List.of(new Assignment(some, other)), first.version(), 3)
            .withTypes(List.of(RENDER), 3);
    table.slots(other).clear();
    assertThat(table.slots(other)).isEqualTo(some);
    assertThat(table.slots(new Holder(2, 8)).isEmpty()).isTrue();
    assertThat(table.slots(Holder.NOBODY)).isEqualTo(table.slots(RENDER));
    assertThat(table.shares())
        .containsExactly(Map.entry(ONE, OwnerTable.SLOTS - 6), Map.entry(other, 6));
    assertThat(table.owners()).containsExactly(ONE, other, Holder.NOBODY);
  }
}
