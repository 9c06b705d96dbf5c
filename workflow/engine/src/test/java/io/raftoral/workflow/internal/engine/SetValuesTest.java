package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.payload.Payloads;
import java.time.DayOfWeek;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Every replica reads and writes a set in the same order. */
class SetValuesTest {
  private static final Payloads CODEC = Payloads.of(8).rejectingLoss().trusted();
  private static final Payloads OLDER = Payloads.of(7).rejectingLoss().trusted();
  private static final List<String> NAMES = List.of("a", "b", "c", "d", "e", "f", "g", "h", "z1");

  /** Its hash code differs in each copy, as that of a record with an enum does in each JVM. */
  static class Parcel {
    public String name = "";
  }

  record Shipment(Set<Parcel> parcels) {}

  @Test
  void aLoopOverADecodedSetVisitsEachElementOnceAcrossAReplay() {
    List<String> shipped = new ArrayList<>();
    Shipment shipment = new Shipment(new HashSet<>());
    for (String name : NAMES) {
      Parcel parcel = new Parcel();
      parcel.name = name;
      shipment.parcels.add(parcel);
    }
    WorkflowType<String, String> type =
        RacingCluster.type((context, _) -> {
          Shipment loaded = context.sideEffect("load", Shipment.class, _ -> shipment).call();
          int count = 0;
          for (Parcel parcel : loaded.parcels) {
            context.sideEffect("ship", Boolean.class, _ -> shipped.add(parcel.name)).call();
            if (++count == 4) {
              context.receive("go", String.class);
            }
          }
          return "done";
        });
    RacingCluster cluster = RacingCluster.running(type);
    cluster.deployed.deploy(type);
    cluster.signal("go", "");

    cluster.assertResult("done");
    assertThat(shipped).isEqualTo(NAMES);
  }

  record Item(String name) {}

  record ItemWithNote(String name, @Nullable String note) {}

  @Test
  void aLoopOverADecodedSetSurvivesANewComponentOfItsElements() {
    List<String> shipped = new ArrayList<>();
    RacingCluster cluster =
        RacingCluster.running(
            shipping(new TypeRef<Set<Item>>() {}, Item::new, Item::name, shipped));
    cluster.deployed.deploy(
        shipping(
            new TypeRef<Set<ItemWithNote>>() {},
            name -> new ItemWithNote(name, null),
            ItemWithNote::name,
            shipped));
    cluster.signal("go", "");

    cluster.assertResult("done");
    assertThat(shipped).containsExactlyInAnyOrderElementsOf(NAMES);
  }

  private static <T> WorkflowType<String, String> shipping(
      TypeRef<Set<T>> type,
      Function<String, T> create,
      Function<T, String> name,
      List<String> shipped) {
    return RacingCluster.type((context, _) -> {
      int count = 0;
      for (T item :
          context
              .sideEffect("load", type, _ -> NAMES.stream().map(create).collect(Collectors.toSet()))
              .call()) {
        context.sideEffect("ship", Boolean.class, _ -> shipped.add(name.apply(item))).call();
        if (++count == 4) {
          context.receive("go", String.class);
        }
      }
      return "done";
    });
  }

  sealed interface Booking {}

  record Slot(String name, DayOfWeek weekday) implements Booking {}

  @SuppressWarnings("NonApiType")
  record Week(
      Set<Slot> slots,
      Set<Booking> bookings,
      HashSet<DayOfWeek> days,
      HashMap<DayOfWeek, Integer> hours) {}

  @Test
  void collectionsThatHashAnEnumAreReadInTheOrderOfTheirJson() {
    List<Slot> slots = NAMES.stream().map(name -> new Slot(name, DayOfWeek.MONDAY)).toList();
    Week week =
        new Week(
            Set.copyOf(slots),
            Set.copyOf(slots),
            new HashSet<>(List.of(DayOfWeek.values())),
            new HashMap<>());
    week.days.forEach(day -> week.hours.put(day, 8));

    Week copy = copy(CODEC, week);
    assertThat(copy.slots).containsExactlyElementsOf(slots);
    assertThat(copy.bookings).containsExactlyElementsOf(slots);
    assertThat(copy.days).containsExactly(DayOfWeek.values());
    assertThat(copy.hours.keySet()).containsExactly(DayOfWeek.values());
    assertThat(copy(OLDER, week).slots).isExactlyInstanceOf(HashSet.class);
  }

  record Job(String name, @Nullable Integer priority) implements Comparable<Job> {
    @Override
    public int compareTo(Job other) {
      return Objects.requireNonNull(priority).compareTo(other.priority);
    }
  }

  @SuppressWarnings("NonApiType")
  record Stable(
      Set<String> names,
      Set<DayOfWeek> days,
      LinkedHashSet<Job> queue,
      LinkedHashMap<String, Set<Slot>> rooms) {}

  @Test
  void ordersThatWereAlreadyStableAreUnchanged() {
    List<Job> jobs = NAMES.reversed().stream().map(name -> new Job(name, 1)).toList();
    Stable value =
        new Stable(
            Set.copyOf(NAMES),
            Set.of(DayOfWeek.MONDAY),
            new LinkedHashSet<>(jobs),
            new LinkedHashMap<>(Map.of("hall", Set.of(new Slot("b", DayOfWeek.MONDAY)))));

    Stable copy = copy(CODEC, value);
    assertThat(copy).hasToString(copy(OLDER, value).toString());
    assertThat(copy.days).isInstanceOf(EnumSet.class);
    copy.rooms.values().forEach(slots -> slots.add(new Slot("a", DayOfWeek.MONDAY)));
    assertThat(copy(CODEC, copy)).isEqualTo(copy);
  }

  @SuppressWarnings("NonApiType")
  record Rota(HashMap<DayOfWeek, LinkedHashMap<String, Integer>> shifts) {}

  @Test
  void onlyTheContainerThatIsDeclaredOrderedMustKeepItsOrder() {
    for (Payloads codec : List.of(OLDER, CODEC)) {
      Rota rota = copy(codec, new Rota(new HashMap<>()));
      LinkedHashMap<String, Integer> monday = new LinkedHashMap<>(Map.of("b", 1));
      rota.shifts.put(DayOfWeek.SUNDAY, new LinkedHashMap<>());
      rota.shifts.put(DayOfWeek.MONDAY, monday);
      assertThat(copy(codec, rota)).isEqualTo(rota);

      monday.put("a", 2);
      assertThatThrownBy(() -> copy(codec, rota)).hasMessageContaining("loses its insertion order");
    }
  }

  record Jobs(Set<Job> jobs) {}

  @Test
  void elementsThatCompareAsEqualAreWrittenInOneOrder() {
    List<Job> jobs =
        new ArrayList<>(NAMES.stream().map(name -> new Job(name, name.charAt(0) % 3)).toList());
    Set<String> written = new HashSet<>();
    for (int seed = 0; seed < 20; seed++) {
      Collections.shuffle(jobs, new Random(seed));
      // The wrapper stands for a set of unspecified order.
      Jobs value = new Jobs(Collections.unmodifiableSet(new LinkedHashSet<>(jobs)));
      written.add(Payloads.text(CODEC.encodeStable("jobs", Jobs.class, value)));
    }
    assertThat(written).hasSize(1);
  }

  @Test
  void elementsWhoseComparisonFailsAreStored() {
    Jobs value = new Jobs(Set.of(new Job("a", null), new Job("b", 1)));

    assertThat(copy(CODEC, value)).isEqualTo(value);
    assertThatThrownBy(() -> copy(OLDER, value)).isInstanceOf(PayloadException.class);
  }

  record Failure(Exception error, String item) {}

  static class Report {
    public Set<Failure> failures = Set.of();
    private @Nullable String title;

    public String getTitle() {
      return title == null ? "untitled" : title;
    }
  }

  @Test
  void exceptionsAreSortedAndComparedWithoutTheirLineNumbers() {
    Exception earlier = new IllegalStateException("sold out");
    Exception later = new IllegalStateException("sold out");
    Report report = new Report();
    report.failures =
        NAMES.stream()
            .map(name -> new Failure(name.equals("a") ? later : earlier, name))
            .collect(Collectors.toSet());

    assertThat(copy(CODEC, report).failures).map(Failure::item).isEqualTo(NAMES);
    assertThatThrownBy(() -> copy(OLDER, report)).isInstanceOf(PayloadException.class);
  }

  @SuppressWarnings("unchecked") // decoded as its own class
  private static <T> T copy(Payloads codec, T value) {
    byte[] json = codec.encodeStable("a value", value.getClass(), value);
    return (T) Objects.requireNonNull(codec.decode("a value", value.getClass(), json));
  }
}
