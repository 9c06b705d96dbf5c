package io.raftoral.workflow.internal.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.annotation.JsonIdentityInfo;
import com.fasterxml.jackson.annotation.ObjectIdGenerators;
import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.Change;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.HistoryExporter;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.ReplicatedList;
import io.raftoral.workflow.ReplicatedMap;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunLimits;
import io.raftoral.workflow.VariableCondition;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.ListIterator;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.json.JsonMapper;

/** A replicated collection records its changes, and every reader still gets its whole contents. */
@SuppressWarnings("ModifiedButNotUsed") // the tests read the collections from the journal
class CollectionChangesTest {
  private static final Envelopes ENCRYPTED =
      Envelopes.of(AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[32])));

  @TempDir Path directory;

  enum Values {
    PLAIN,
    ENCRYPTED,
    LARGE
  }

  record Item(int id, String text) {}

  private Envelopes envelopes(Values values) {
    return switch (values) {
      case PLAIN -> Envelopes.NONE;
      case ENCRYPTED -> ENCRYPTED;
      case LARGE ->
          ENCRYPTED.withStore(
              PayloadStore.of(ObjectStore.directory(directory)).withThresholdBytes(1024));
    };
  }

  private static DeployedCluster started(
      OwnersMode owners, Envelopes envelopes, WorkflowType<?, ?> type) {
    var cluster = new DeployedCluster(owners, config -> config.withEnvelopes(envelopes), type);
    cluster.start("w", "''");
    return cluster;
  }

  private static DeployedCluster started(WorkflowCode<String, String> code) {
    return started(OwnersMode.LEADER, Envelopes.NONE, RacingCluster.type(code));
  }

  private static String json(Object value) {
    return JsonMapper.shared().writeValueAsString(value);
  }

  private static String query(DeployedCluster cluster, Envelopes envelopes, int node, String name) {
    var query = new Request.Query("w", name, "null".getBytes(UTF_8));
    var answer = (Answer.Answered) cluster.three.engine(node).views().answer(query);
    return new String(envelopes.open(name, answer.json()), UTF_8);
  }

  private static List<String> watch(
      DeployedCluster cluster, Envelopes envelopes, String name, String start) {
    List<String> values = new ArrayList<>();
    String cursor = start;
    for (String previous = "none"; !cursor.equals(previous); ) {
      var request = new Request.AwaitChanges("w", Request.AwaitEnd.ANY, name, cursor, false, 7);
      var page = (Answer.Changes) cluster.three.engine(2).waits().await(request).join();
      page.entries()
          .forEach(each -> values.add(new String(envelopes.open(name, each.json()), UTF_8)));
      previous = cursor;
      cursor = page.cursor();
    }
    return values;
  }

  private static StateReader reader(DeployedCluster cluster) {
    cluster.three.engine(1).makeDurable();
    cluster.three.settle();
    return new StateReader(new KeyLayout(TestCluster.GROUP), cluster.three.node(1).store);
  }

  private static List<JournalEntry> journal(DeployedCluster cluster) {
    StateReader reader = reader(cluster);
    RunInfo info = Objects.requireNonNull(reader.info("w"));
    List<JournalEntry> all = new ArrayList<>();
    for (long end = reader.head(info).main().next(); all.size() + 1 < end; ) {
      all.addAll(reader.journal(info, BranchPath.MAIN, all.size() + 1, end, 1_000));
    }
    return all;
  }

  private static boolean isChange(JournalEntry entry) {
    return entry.outcome() instanceof Outcome.Assigned assigned && assigned.isChange();
  }

  private static Item item(Random random) {
    return new Item(random.nextInt(50), "é\"".repeat(random.nextInt(30) == 0 ? 300 : 1));
  }

  private static List<Item> items(Random random) {
    return Stream.generate(() -> item(random)).limit(random.nextInt(12)).toList();
  }

  /** Applies one operation to the list or to a view of it. */
  private static void mutate(Random random, List<Item> whole) {
    int from = random.nextInt(whole.size() + 1);
    List<Item> list =
        switch (random.nextInt(6)) {
          case 0, 1 -> whole.subList(from, Math.min(whole.size(), from + random.nextInt(6)));
          case 2 -> whole.reversed();
          default -> whole;
        };
    int index = random.nextInt(Math.max(1, list.size()));
    int id = random.nextInt(50);
    switch (list.isEmpty() ? random.nextInt(5) : random.nextInt(20)) {
      case 0 -> list.add(item(random));
      case 1 -> list.add(index, item(random));
      case 2 -> list.addFirst(item(random));
      case 3 -> list.addAll(items(random));
      case 4, 5 -> list.addAll(index, items(random));
      case 6 -> list.set(index, item(random));
      case 7 -> list.remove(index);
      case 8 -> list.remove(list.get(index));
      case 9 -> list.removeLast();
      case 10 -> list.removeIf(item -> item.id == id);
      case 11 -> list.removeAll(items(random));
      case 12 -> list.retainAll(list.stream().filter(item -> item.id != id).toList());
      case 13 -> list.replaceAll(item -> new Item((item.id + 1) % 50, item.text));
      case 14 -> list.sort(Comparator.comparingInt(Item::id));
      case 15 -> list.subList(index, id < 5 ? list.size() : index + 1).clear();
      case 16 -> list.listIterator(index).add(item(random));
      case 17 -> Collections.swap(list, 0, index);
      default -> {
        ListIterator<Item> iterator = list.listIterator(index);
        Item next = iterator.next();
        if (next.id < 25) {
          iterator.remove();
        } else {
          iterator.set(item(random));
        }
      }
    }
  }

  /** The keys "Aa" and "BB" have one hash code. */
  private static String key(Random random) {
    return (random.nextBoolean() ? "Aa" : "BB") + random.nextInt(25);
  }

  private static void mutate(Random random, Map<String, Item> map) {
    String key = key(random);
    Item item = item(random);
    switch (random.nextInt(11)) {
      case 0 -> map.put(key, item);
      case 1 -> map.put(key, null);
      case 2 -> {
        Map<String, Item> added = new LinkedHashMap<>();
        items(random).forEach(each -> added.put(key(random), each));
        map.putAll(added);
      }
      case 3 -> map.remove(key);
      case 4 -> map.remove(key, map.get(key));
      case 5 -> map.putIfAbsent(key, item);
      case 6 -> map.replace(key, item);
      case 7 -> map.merge(key, item, (old, _) -> old.id < 25 ? null : item);
      case 8 -> map.compute(key, (_, old) -> old == null ? item : null);
      case 9 -> map.computeIfAbsent(key, _ -> item);
      default -> {
        if (item.id < 8) {
          map.keySet().clear();
        }
      }
    }
  }

  /** Applies the operations of a seed, and reports the state after each. */
  private static void mutate(long seed, List<Item> list, Map<String, Item> map, Runnable after) {
    Random random = new Random(seed);
    for (int i = 0; i < 20; i++) {
      mutate(random, list);
      mutate(random, map);
      after.run();
    }
  }

  @DistributedWorkflow(name = "w")
  public static class Inventory {
    private final ReplicatedList<Item> list = new ReplicatedList<>("list");
    private final ReplicatedMap<String, Item> map = new ReplicatedMap<>("map");
    @Replicated private boolean closed;

    public String run(String input) {
      Workflow.await(() -> closed);
      return list.hashCode() + " " + map.hashCode();
    }

    @Signal
    public void change(long seed) {
      mutate(seed, list, map, () -> {});
    }

    @Signal
    public void close(String reason) {
      closed = true;
    }

    @Query
    public int size() {
      return list.size() + map.size();
    }
  }

  static Stream<Arguments> cases() {
    return Stream.of(OwnersMode.values())
        .flatMap(owners ->
            Stream.of(Values.values())
                .flatMap(values ->
                    LongStream.range(0, Long.getLong("collections.seeds", 1))
                        .mapToObj(seed -> Arguments.of(owners, values, seed))));
  }

  @Tag("long")
  @ParameterizedTest
  @MethodSource("cases")
  void everyReaderSeesWhatAnOrdinaryCollectionHolds(OwnersMode owners, Values values, long seed) {
    Random random = new Random(Objects.hash(owners.name(), values.name(), seed));
    Envelopes envelopes = envelopes(values);
    DeployedCluster cluster = started(owners, envelopes, DeployedCluster.build(Inventory.class));
    List<Item> list = new ArrayList<>();
    Map<String, Item> map = new LinkedHashMap<>();
    Map<String, Object> expected = Map.of("list", list, "map", map);
    Map<String, List<String>> states = Map.of("list", new ArrayList<>(), "map", new ArrayList<>());
    Runnable check =
        () -> {
          int node = 1 + random.nextInt(3);
          assertThat(query(cluster, envelopes, node, "size"))
              .isEqualTo("" + (list.size() + map.size()));
          expected.forEach((name, value) -> {
            assertThat(query(cluster, envelopes, node, name)).isEqualTo(json(value));
            assertThat(watch(cluster, envelopes, name, Change.LATEST)).containsExactly(json(value));
            String described = Objects.requireNonNull(cluster.three.variables(node, "w").get(name));
            if (values != Values.LARGE) {
              assertThat(Envelopes.isSealed(described)).isEqualTo(values == Values.ENCRYPTED);
              assertThat(envelopes.show(described)).isEqualTo(json(value));
            }
          });
        };
    for (int round = 0; round < 10; round++) {
      long operations = random.nextLong();
      mutate(
          operations,
          list,
          map,
          () ->
              expected.forEach(
                  (name, value) -> Objects.requireNonNull(states.get(name)).add(json(value))));
      cluster.signal("w", "change", "" + operations);
      Scenarios.make(List.of(Scenarios.Trouble.values()).get(random.nextInt(4)), cluster.three);
      cluster.three.advance(5_000);
      check.run();
    }
    assertThat(journal(cluster))
        .filteredOn(CollectionChangesTest::isChange)
        .hasSizeGreaterThan(150);
    states.forEach((name, all) ->
        assertThat(withoutRepeats(watch(cluster, envelopes, name, "")))
            .containsSubsequence(
                withoutRepeats(all.stream().dropWhile(json -> json.length() == 2).toList())));

    cluster.signal("w", "close", "''");
    check.run();
    assertThat(envelopes.show(Objects.requireNonNull(cluster.describe("w").result())))
        .isEqualTo(json(list.hashCode() + " " + map.hashCode()));
    cluster.assertNeverBlocked();
    assertThat(cluster.describe("w").divergences()).isEmpty();
    assertThat(cluster.three.digests()).containsOnly(cluster.three.digests().getFirst());
  }

  private static List<String> withoutRepeats(List<String> values) {
    return IntStream.range(0, values.size())
        .filter(i -> i == 0 || !values.get(i).equals(values.get(i - 1)))
        .mapToObj(values::get)
        .toList();
  }

  /** Counts how often it is encoded. */
  record Counted(int id) {
    static final AtomicLong ENCODED = new AtomicLong();

    @Override
    public int id() {
      ENCODED.incrementAndGet();
      return id;
    }
  }

  /** Returns the journal's bytes, and the elements encoded by three replicas and their replays. */
  private static long[] cost(int size) {
    Counted.ENCODED.set(0);
    DeployedCluster cluster =
        started((context, _) -> {
          List<Counted> list = new ReplicatedList<>("list");
          Map<String, Counted> map = new ReplicatedMap<>("map");
          for (int i = 0; i < size; i++) {
            list.add(new Counted(100_000 + i));
            map.put("k" + (100_000 + i), list.getLast());
            map.put("k" + (100_000 + i / 2), list.getLast());
          }
          context.receive("go", String.class);
          while (list.size() > 1) {
            list.removeFirst();
          }
          return list.size() + " " + map.size();
        });
    Scenarios.make(Scenarios.Trouble.ALL_RESTART, cluster.three);
    assertThat(query(cluster, Envelopes.NONE, 2, "list")).hasSize(1 + 14 * size);
    cluster.signal("w", "go", "''");
    assertThat(Objects.requireNonNull(cluster.describe("w").result()))
        .isEqualTo("\"1 " + size + "\"");
    assertThat(reader(cluster).warnings(Objects.requireNonNull(reader(cluster).info("w"))))
        .isEmpty();
    return new long[] {
      journal(cluster).stream().mapToLong(JournalEntry::sizeBytes).sum(), Counted.ENCODED.get()
    };
  }

  @Tag("long")
  @Test
  void tenTimesTheChangesCostTenTimesTheBytesAndEncodings() {
    long[] small = cost(100);
    long[] large = cost(1_000);
    assertThat(large[0]).isLessThan(12 * small[0]);
    assertThat(large[1]).isLessThan(12 * small[1]);
  }

  @Tag("long")
  @Test
  void tenThousandElementsFitTheDefaultLimits() {
    DeployedCluster cluster =
        started((_, _) -> {
          List<Integer> list = new ReplicatedList<>("list");
          Map<String, Integer> map = new ReplicatedMap<>("map");
          for (int i = 0; i < 10_000; i++) {
            list.add(i);
            map.put("k" + i, i);
          }
          return "";
        });
    assertThat(query(cluster, Envelopes.NONE, 2, "list"))
        .isEqualTo(json(IntStream.range(0, 10_000).toArray()));
    assertThat(query(cluster, Envelopes.NONE, 3, "map"))
        .startsWith("{\"k0\":0,")
        .endsWith(",\"k9999\":9999}");
  }

  @Test
  void aReaderAppliesFewChangesToASmallCollectionWithALongHistory() {
    DeployedCluster cluster =
        started((_, _) -> {
          Map<Integer, Integer> map = new ReplicatedMap<>("map");
          IntStream.range(0, 1_000).forEach(i -> map.put(i % 40, i));
          return "";
        });
    StateReader reader = reader(cluster);
    var map =
        Objects.requireNonNull(
            reader.variables(Objects.requireNonNull(reader.info("w"))).get("map"));
    assertThat(map.parts().get()).hasSizeLessThan(40);
    assertThat(journal(cluster))
        .filteredOn(CollectionChangesTest::isChange)
        .hasSizeGreaterThan(800);
  }

  @Test
  void aReaderScansFewEntriesForACollectionThatChangesRarely() {
    DeployedCluster cluster =
        started((context, _) -> {
          List<String> list = grown("list");
          for (int i = 0; i < 8; i++) {
            IntStream.range(0, 50).forEach(context.replicated("other", Integer.class, 0)::set);
            list.add("b");
          }
          return "";
        });
    assertThat(journal(cluster).subList(2, 410)).noneMatch(CollectionChangesTest::isChange);
    assertThat(query(cluster, Envelopes.NONE, 2, "list")).endsWith(",\"b\"".repeat(8) + "]");
  }

  @JsonIdentityInfo(generator = ObjectIdGenerators.IntSequenceGenerator.class)
  static final class Customer {
    public String name = "x";
  }

  record Order(String note, Customer customer) {}

  @Test
  void objectIdsAreUniqueAndResolvableInTheWholeCollection() {
    DeployedCluster cluster =
        started((context, _) -> {
          List<Order> list = new ReplicatedList<>("list");
          list.add(new Order("x".repeat(2_000), new Customer()));
          Customer regular = new Customer();
          for (int i = 0; i < 12; i++) {
            list.add(new Order("", i % 2 == 0 ? regular : new Customer()));
          }
          list.remove(1);
          context.<List<Order>>replicated("copy", List.class, List.of()).set(List.copyOf(list));
          return "";
        });
    assertThat(query(cluster, Envelopes.NONE, 2, "list"))
        .isEqualTo(query(cluster, Envelopes.NONE, 2, "copy"));
  }

  @Test
  void keysThatAStrictParserRejectsDoNotBreakADescription() {
    DeployedCluster cluster =
        started((_, _) -> {
          Map<Object, String> duplicates = new ReplicatedMap<>("duplicates");
          Map<Object, String> entries = new LinkedHashMap<>(Map.of(1, "x".repeat(300)));
          entries.put("1", "x".repeat(300));
          duplicates.putAll(entries);
          duplicates.put("last", "y");
          Map<String, String> cut = new ReplicatedMap<>("cut");
          cut.put("first", "x".repeat(300));
          cut.put("😀".substring(0, 1), "x");
          cut.put("last", "y");
          return "";
        });
    assertThat(journal(cluster).get(1)).matches(CollectionChangesTest::isChange);
    assertThat(cluster.three.variables(2, "w").values())
        .hasSize(2)
        .allMatch(json -> json.endsWith("x\",\"last\":\"y\"}"));
  }

  private static List<String> grown(String name) {
    List<String> list = new ReplicatedList<>(name);
    list.addAll(Collections.nCopies(20, "0123456789"));
    list.add("a");
    return list;
  }

  @Test
  void aRunOfFormat10RecordsWholeCollectionsEvenAfterARestart() {
    var type =
        RacingCluster.type(
            (context, _) -> "" + grown("list").add(context.receive("go", String.class)));
    var cluster = started(OwnersMode.LEADER, Envelopes.NONE, RacingCluster.storedBy010(type));
    cluster.deploy(type);
    cluster.execute(new Request.Restart("w", 2, 0, "restart"));
    cluster.signal("w", "go", "'b'");
    assertThat(journal(cluster)).noneMatch(CollectionChangesTest::isChange);
    assertThat(query(cluster, Envelopes.NONE, 2, "list")).endsWith("\"a\",\"b\"]");
  }

  @Test
  void aRestartedRunContinuesFromTheChangesThatItCopies() {
    var cluster =
        started((context, _) -> "" + grown("list").add(context.receive("go", String.class)));
    cluster.execute(new Request.Restart("w", 2, 0, "restart"));
    assertThat(query(cluster, Envelopes.NONE, 2, "list")).endsWith("9\",\"a\"]");
    cluster.signal("w", "go", "'c'");
    assertThat(journal(cluster)).filteredOn(CollectionChangesTest::isChange).hasSize(2);
    assertThat(query(cluster, Envelopes.NONE, 2, "list")).endsWith("9\",\"a\",\"c\"]");
  }

  @Test
  void searchComparesTheWholeCollection() {
    var cluster = started((_, _) -> "" + grown("list").size());
    String whole = query(cluster, Envelopes.NONE, 2, "list");
    for (String json : List.of(whole, whole.replace("\"a\"", "\"b\""))) {
      var condition = new VariableCondition("list", VariableCondition.Comparison.EQUAL, json);
      assertThat(
              cluster
                  .three
                  .engine(2)
                  .views()
                  .list(RunFilter.ALL.withVariables(List.of(condition)))
                  .runs())
          .hasSize(json.equals(whole) ? 1 : 0);
    }
  }

  @Test
  void aStepKeepsItsSnapshotAndCannotChangeTheCollection() {
    var cluster =
        started((context, _) -> {
          List<String> list = grown("list");
          var step =
              context.sideEffect(
                  "step",
                  String.class,
                  _ ->
                      list.size()
                          + " "
                          + catchThrowable(() -> list.add("c")).getClass().getSimpleName());
          return context.<String>all(List.of(step::call, () -> "" + list.add("b"))).getFirst()
              + " "
              + list.size();
        });
    assertThat(Objects.requireNonNull(cluster.describe("w").result()))
        .isEqualTo("\"21 IllegalStateException 22\"");
  }

  @Test
  void aChangeIsNotAppliedToAnotherValueOfItsName() {
    var cluster =
        started((context, _) -> {
          List<String> first = grown("list");
          grown("list").clear();
          first.add("b");
          context.<List<String>>replicated("list", List.class, List.of()).set(List.of());
          first.add("c");
          return "";
        });
    assertThat(watch(cluster, Envelopes.NONE, "list", ""))
        .map(json -> json.replace("\"0123456789\",", "").replace("\"", ""))
        .endsWith("[]", "[a,b]", "[]", "[a,b,c]");
  }

  @Test
  void theWholeCollectionMustFitThePayloadLimit() {
    var type =
        RacingCluster.type((context, _) -> {
          List<String> list = new ReplicatedList<>("list");
          try {
            while (true) {
              list.add("x".repeat(28));
            }
          } catch (LimitExceededException full) {
            list.set(0, "");
            list.add("x".repeat(25));
            return list.size() + context.receive("go", String.class);
          }
        });
    var cluster =
        new DeployedCluster(
            OwnersMode.LEADER,
            config -> config.withLimits(RunLimits.DEFAULT.withMaxPayloadBytes(1024)),
            type);
    cluster.start("w", "''");
    Scenarios.make(Scenarios.Trouble.ALL_RESTART, cluster.three);
    cluster.signal("w", "go", "''");
    assertThat(Objects.requireNonNull(cluster.describe("w").result())).isEqualTo("\"34\"");
    assertThat(query(cluster, Envelopes.NONE, 2, "list")).hasSize(1024);
  }

  private static WorkflowType<String, String> appending(IntFunction<Object> element) {
    return RacingCluster.type((context, _) -> {
      List<Object> list = new ReplicatedList<>("list");
      IntStream.range(0, 60).mapToObj(element).forEach(list::add);
      list.add(element.apply(context.receive("go", Integer.class)));
      return "" + list.size();
    });
  }

  @Test
  void codeThatMakesAnotherChangeBlocksTheRun() {
    var cluster = started(OwnersMode.LEADER, Envelopes.NONE, appending(i -> "item " + i));
    assertThat(journal(cluster).get(50)).matches(CollectionChangesTest::isChange);
    cluster.deploy(appending(i -> i == 50 ? "other" : "item " + i));
    cluster.signal("w", "go", "1");
    assertThat(cluster.describe("w").result()).isNull();
    assertThat(cluster.problems("w"))
        .anyMatch(problem -> problem != null && problem.contains("item 50"));
  }

  record Bare(int id) {}

  @Test
  void elementsMayGainAPropertyAlthoughThatMovesTheWholeValues() {
    var cluster = started(OwnersMode.LEADER, Envelopes.NONE, appending(Bare::new));
    cluster.deploy(
        RacingCluster.type((context, _) -> {
          List<Object> list = new ReplicatedList<>("list");
          IntStream.range(0, 60).forEach(i -> list.add(new Item(i, "x".repeat(40))));
          list.add(new Item(context.receive("go", Integer.class), ""));
          return "" + list.size();
        }));
    cluster.signal("w", "go", "7");
    cluster.assertNeverBlocked();
    assertThat(Objects.requireNonNull(cluster.describe("w").result())).isEqualTo("\"61\"");
    assertThat(query(cluster, Envelopes.NONE, 2, "list"))
        .contains("{\"id\":59")
        .endsWith("{\"id\":7,\"text\":\"\"}]");
  }

  @Test
  void theFirstChangeAfterADeploymentGivesEveryElementItsNewProperty() {
    IntFunction<Object> item = i -> new Item(i, "");
    Function<IntFunction<Object>, WorkflowType<String, String>> appendingForever =
        element ->
            RacingCluster.type((context, _) -> {
              List<Object> list = new ReplicatedList<>("list");
              list.addAll(IntStream.range(0, 60).mapToObj(element).toList());
              while (true) {
                list.add(element.apply(context.receive("go", Integer.class)));
              }
            });
    var cluster = started(OwnersMode.LEADER, Envelopes.NONE, appendingForever.apply(Bare::new));
    for (int next = 60; next < 63; next++) {
      cluster.deploy(appendingForever.apply(item));
      cluster.signal("w", "go", "" + next);
      assertThat(query(cluster, Envelopes.NONE, 2, "list"))
          .isEqualTo(json(IntStream.rangeClosed(0, next).mapToObj(item).toList()));
    }
    assertThat(journal(cluster)).filteredOn(CollectionChangesTest::isChange).hasSize(2);
  }

  @Test
  void aChangeInThePayloadStoreIsExportedWithItsRun() {
    Envelopes envelopes = envelopes(Values.LARGE);
    var type =
        RacingCluster.type((context, _) -> {
          List<String> list = new ReplicatedList<>("list");
          list.add("x".repeat(50_000));
          list.add("y".repeat(20_000));
          return context.receive("go", String.class);
        });
    var cluster = started(OwnersMode.LEADER, envelopes, type);
    assertThat(journal(cluster).get(1)).matches(CollectionChangesTest::isChange);
    assertThat(query(cluster, envelopes, 2, "list")).hasSize(70_007);
    assertThat(cluster.three.variables(2, "w").get("list")).contains("query it by its name");

    List<String> exported = new ArrayList<>();
    HistoryExporter exporter =
        runs -> {
          exported.add(runs.getFirst().variables().get("list"));
          try (InputStream history = runs.getFirst().openHistory()) {
            exported.add("x".repeat(history.readAllBytes().length));
          }
        };
    IntStream.rangeClosed(1, 3)
        .forEach(id -> cluster.three.node(id).exporters = Map.of("db", exporter));
    cluster.deploy(type);
    cluster.signal("w", "go", "''");
    cluster.three.advance(10_000);
    String sealed = JsonMapper.shared().readValue(exported.getFirst(), String.class);
    assertThat(sealed).startsWith("encrypted(");
    assertThat(envelopes.show(sealed)).hasSize(70_007);
    assertThat(exported.get(1)).as("the history has both objects").hasSizeGreaterThan(70_000);
  }
}
