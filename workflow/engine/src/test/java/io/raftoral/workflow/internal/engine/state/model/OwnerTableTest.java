package io.raftoral.workflow.internal.engine.state.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.model.Command.AssignSlots.Assignment;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class OwnerTableTest {
  private static final Holder FIRST_OWNER = new Holder(1, 7);
  private static final TypeVersion RENDER = new TypeVersion("render", 2);

  private final OwnerTable initialTable =
      OwnerTable.NONE.withAssignments(List.of(new Assignment(new BitSet(), FIRST_OWNER)), 0, 3);

  @Test
  void aTypeGetsItsOwnInitiallyUnownedSlots() {
    OwnerTable table = initialTable.withTypes(List.of(RENDER), 3);
    assertThat(table.version()).isEqualTo(4);
    int slot = table.slot("w", "render", 2);
    assertThat(table.type(slot)).isEqualTo(RENDER);
    assertThat(table.owner(slot)).isEqualTo(Holder.NOBODY);
    assertThat(table.slot("w", "render", 1)).isEqualTo(KeyLayout.slot("w"));
    assertThat(table.owner(KeyLayout.slot("w"))).isEqualTo(FIRST_OWNER);

    OwnerTable assignedTable =
        table.withAssignments(
            List.of(new Assignment(table.slots(RENDER), FIRST_OWNER)), table.version(), 3);
    assertThat(assignedTable.owner(slot)).isEqualTo(FIRST_OWNER);
    assertThat(assignedTable.epoch(slot)).isEqualTo(Epoch.of(5));
    assertThat(assignedTable.epoch(KeyLayout.slot("w"))).isEqualTo(Epoch.of(3));
    assertThat(assignedTable.shares()).containsExactly(Map.entry(FIRST_OWNER, OwnerTable.SLOTS));
    assertThat(OwnerTable.decode(assignedTable.encode())).isEqualTo(assignedTable);
  }

  @Test
  void aTypeIsAddedOnceAndOnlyToAnExistingOwnerTable() {
    OwnerTable table = initialTable.withTypes(List.of(RENDER, RENDER), 3);
    assertThat(table.withTypes(List.of(RENDER), 9)).isSameAs(table);
    assertThat(OwnerTable.NONE.withTypes(List.of(RENDER), 1)).isSameAs(OwnerTable.NONE);
  }

  @Test
  void theNumberOfTypesIsBounded() {
    List<TypeVersion> many =
        IntStream.rangeClosed(1, 2 * OwnerTable.MAX_TYPES)
            .mapToObj(version -> new TypeVersion("t", version))
            .toList();
    OwnerTable table = initialTable.withTypes(many, 3);
    assertThat(table.types()).hasSize(OwnerTable.MAX_TYPES);
    assertThat(table.slot("w", "t", 2 * OwnerTable.MAX_TYPES)).isEqualTo(KeyLayout.slot("w"));
    assertThat(OwnerTable.decode(table.encode())).isEqualTo(table);
  }

  @Test
  void aSlotFromANewerTableIsUnowned() {
    int slot = initialTable.withTypes(List.of(RENDER), 3).slot("w", "render", 2);
    assertThat(initialTable.owner(slot)).isEqualTo(Holder.NOBODY);
    assertThat(initialTable.type(slot)).isNull();
  }

  @Test
  void mutatingAReturnedSlotSetDoesNotChangeOwnership() {
    Holder other = new Holder(2, 7);
    BitSet movedSlots = new BitSet();
    movedSlots.set(3, 9);
    OwnerTable table =
        initialTable
            .withAssignments(List.of(new Assignment(movedSlots, other)), initialTable.version(), 3)
            .withTypes(List.of(RENDER), 3);
    table.slots(other).clear();
    assertThat(table.slots(other)).isEqualTo(movedSlots);
    assertThat(table.slots(new Holder(2, 8)).isEmpty()).isTrue();
    assertThat(table.slots(Holder.NOBODY)).isEqualTo(table.slots(RENDER));
    assertThat(table.shares())
        .containsExactly(Map.entry(FIRST_OWNER, OwnerTable.SLOTS - 6), Map.entry(other, 6));
    assertThat(table.owners()).containsExactly(FIRST_OWNER, other, Holder.NOBODY);
  }
}
