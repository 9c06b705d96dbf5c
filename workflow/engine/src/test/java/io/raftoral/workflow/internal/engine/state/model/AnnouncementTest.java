package io.raftoral.workflow.internal.engine.state.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.engine.state.model.Announcement.Flag;
import io.raftoral.workflow.internal.engine.state.model.Announcement.Placement;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class AnnouncementTest {
  private static final TypeVersion ORDER = new TypeVersion("order", 2);

  /** Stored in the log and read by other releases, so these must never change. */
  private static final List<TypeVersion> ENTRIES =
      List.of(
          new TypeVersion("#code ffffffff 00000007 some order", 2),
          new TypeVersion("#marker order 00000003 new tax", 2),
          new TypeVersion("#format", 6),
          new TypeVersion("#owners", 1),
          new TypeVersion("#canary", 1),
          new TypeVersion("#label gpu", 1),
          new TypeVersion("#runs-on gpu order", 2),
          new TypeVersion("#setting retention rules=a=b", 1),
          new TypeVersion("#exporter:audit", 1),
          new TypeVersion("#schema order { }", 2),
          new TypeVersion("#cooperative order", 2),
          new TypeVersion("#edition2 order", 2),
          new TypeVersion("#edition3 order", 2));

  private static Build build() {
    TreeMap<TypeVersion, Build.Code> types = new TreeMap<>(Build.TYPE_ORDER);
    types.put(ORDER, new Build.Code(-1, 7, true, new TreeMap<>(Map.of("new tax", 3))));
    return new Build(types);
  }

  @Test
  void everyKindKeepsItsEncoding() {
    List<TypeVersion> entries = new ArrayList<>(Announcement.buildEntries(build()));
    entries.addAll(
        List.of(
            Announcement.formatEntry(6),
            Flag.OWNERS.entry(),
            Flag.CANARY.entry(),
            Announcement.labelEntry("gpu"),
            Announcement.placementEntry(ORDER, "gpu"),
            Announcement.settingEntry("retention rules", "a=b"),
            Announcement.exporterEntry("audit"),
            Announcement.schemaEntry(ORDER, "{ }"),
            Announcement.traitEntry(ORDER, TypeTrait.COOPERATIVE),
            Announcement.traitEntry(ORDER, TypeTrait.EDITION_2),
            Announcement.traitEntry(ORDER, TypeTrait.EDITION_3)));

    assertThat(entries).isEqualTo(ENTRIES);
  }

  @Test
  void everyKindIsParsed() {
    assertThat(Announcement.parse(ENTRIES))
        .isEqualTo(
            new Announcement(
                6,
                Set.of(Flag.OWNERS, Flag.CANARY),
                Set.of("gpu"),
                List.of(new Placement(ORDER, "gpu")),
                Map.of("retention rules", "a=b"),
                List.of("audit"),
                build(),
                Map.of(ORDER, "{ }"),
                Map.of(
                    TypeTrait.COOPERATIVE,
                    Set.of(ORDER),
                    TypeTrait.EDITION_2,
                    Set.of(ORDER),
                    TypeTrait.EDITION_3,
                    Set.of(ORDER))));
  }

  @Test
  void unknownPseudoTypesAreIgnored() {
    Announcement parsed = Announcement.parse(List.of(new TypeVersion("#formatted", 9), ORDER));

    assertThat(parsed).isEqualTo(Announcement.parse(List.of(ORDER)));
    assertThat(parsed.format()).isEqualTo(Format.FIRST);
    assertThat(parsed.build().types()).isEqualTo(Map.of(ORDER, Build.Code.UNKNOWN));
  }

  @Test
  void aDamagedEntryDoesNotHideTheOthers() {
    Random random = new Random(1);
    for (int i = 0; i < 2_000; i++) {
      StringBuilder name = new StringBuilder(ENTRIES.get(random.nextInt(ENTRIES.size())).type());
      name.setCharAt(random.nextInt(name.length()), (char) random.nextInt(128));
      name.setLength(random.nextInt(name.length() + 1));
      List<TypeVersion> entries = new ArrayList<>(ENTRIES);
      entries.addFirst(new TypeVersion(name.toString(), 2));

      Announcement parsed = Announcement.parse(entries);

      assertThat(parsed.format()).isEqualTo(6);
      assertThat(parsed.build().types()).containsAllEntriesOf(build().types());
    }
  }
}
