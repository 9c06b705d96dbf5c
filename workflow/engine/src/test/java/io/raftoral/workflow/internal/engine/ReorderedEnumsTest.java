package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.wire.Request;
import java.time.DayOfWeek;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A stored format 10 run's decoded sets and maps keep the enum order that was deployed when it
 * started.
 */
class ReorderedEnumsTest {
  private static final List<String> SOURCES =
      List.of(
          "input", "map", "result", "signal", "child", "mapVariable", "setVariable", "modified");

  /** Handwritten JSON can have any order. */
  private static final String ZONES = "['D','A','E','C','B']";

  private static final String INPUT =
      "{'zones':"
          + ZONES
          + ",'none':[],'rates':{'B':1,'E':2,'A':3,'D':4,'C':5},'exact':{'B':1,'A':2}}";

  private final Map<String, String> shipped = new ConcurrentHashMap<>();

  static IntStream seeds() {
    return IntStream.range(0, Integer.getInteger("enums.seeds", 2));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("long")
  void aLoopVisitsEachConstantOnceAcrossDeploymentsThatReorderThem(int seed) throws Exception {
    Random random = new Random(seed);
    String first = shuffled(random);
    String second = shuffled(random);
    DeployedCluster cluster =
        new DeployedCluster(
            seed % 2 == 0 ? OwnersMode.LEADER : OwnersMode.EVERY_NODE, build(first));
    SOURCES.forEach(id -> cluster.start(id, INPUT));
    cluster.signal("signal", "zones", ZONES);

    WorkflowType<?, ?>[] next = build(second);
    cluster.deployTo(1, next);
    cluster.start("during", INPUT);
    cluster.deployTo(2, next);
    cluster.deployTo(3, next);
    cluster.start("after", INPUT);
    cluster.deploy(build(shuffled(random)));

    SOURCES.forEach(id -> assertFinishes(cluster, id, first));
    assertFinishes(cluster, "during", first);
    assertFinishes(cluster, "after", second);
    cluster.assertNeverBlocked();
  }

  @Test
  void addedAndRemovedConstantsChangeNeitherOrderNorClasses() throws Exception {
    DeployedCluster cluster = new DeployedCluster(OwnersMode.LEADER, build("ABCDX"));
    cluster.start("signal", "{'zones':['D','A'],'none':[],'rates':{'B':1,'A':2}}");
    cluster.deploy(build("ABECD"));
    cluster.signal("signal", "zones", ZONES);

    assertFinishes(cluster, "signal", "ABECD");
    assertThat(cluster.describe("signal").result()).isEqualTo("\"usual\"");
  }

  @Test
  void aConstantThatWasAddedDuringTheRunKeepsItsPosition() throws Exception {
    DeployedCluster cluster = new DeployedCluster(OwnersMode.LEADER, build("ABCDX"));
    cluster.start("signal", "{'zones':[],'none':[]}");
    cluster.deploy(build("ABECD"));
    cluster.signal("signal", "zones", ZONES);
    cluster.deploy(build("EDCBA"));

    assertFinishes(cluster, "signal", "ABECD");
  }

  @ParameterizedTest
  @CsvSource({"false,false", "false,true", "true,false", "true,true"})
  @Tag("long")
  void aRestartKeepsTheOrderOfItsSource(boolean hasContinued, boolean deletesSources)
      throws Exception {
    DeployedCluster cluster = new DeployedCluster(OwnersMode.LEADER, build("CADEB"));
    if (hasContinued) {
      cluster.start("input", "{'continues':true," + INPUT.substring(1));
    }
    cluster.deploy(build("ABCDE"));
    if (hasContinued) {
      cluster.signal("input", "continue", "''");
    } else {
      cluster.start("input", INPUT);
    }
    for (String order : List.of("EDCBA", "DEBAC")) {
      cluster.deploy(build(order));
      long source = cluster.describe("input").summary().run();
      cluster.execute(new Request.Restart("input", 2, 0, order, source, "", true));
      // The first run is retained, because its number identifies the children.
      if (deletesSources && (hasContinued || !order.equals("EDCBA"))) {
        cluster.execute(new Request.Delete("input", source, cluster.nextRequestId()));
      }
    }
    cluster.deploy(build("BECDA"));

    assertFinishes(cluster, "input", "ABCDE");
  }

  @DistributedWorkflow
  public static class Annotated {
    public int run() {
      return load().size();
    }

    @SideEffect(timeout = "10m")
    Set<DayOfWeek> load() {
      return Set.of();
    }
  }

  @Test
  void onlyTypesWithEnumKeysAnnounceTheirConstants() {
    assertThat(schemaOf(DeployedCluster.build(Annotated.class))).contains("MONDAY");
    assertThat(schemaOf(WorkflowType.of("w", 1, DayOfWeek.class, String.class, (_, _) -> "")))
        .contains("voidEffects")
        .doesNotContain("enums");
  }

  enum Configured {
    FIRST,
    SECOND;

    static final String URL = Objects.requireNonNull(System.getProperty("not.configured.yet"));
  }

  record Choice(Set<Configured> all) {}

  @Test
  void aNodeStartsWithoutInitializingEnums() {
    assertThat(schemaOf(WorkflowType.of("w", 1, Choice.class, String.class, (_, _) -> "")))
        .contains("[\"FIRST\",\"SECOND\"]");
  }

  private static String schemaOf(WorkflowType<?, ?> type) {
    TestCluster nodes = new DeployedCluster(OwnersMode.LEADER, type).three;
    nodes.engine(1).makeDurable();
    nodes.settle();
    KeyLayout keys = new KeyLayout(TestCluster.GROUP);
    return Payloads.text(
        Objects.requireNonNull(nodes.node(1).store.get(keys.schemaHistory(type.name()))));
  }

  @Test
  void aNewRunReadsTheOrderOfTheJsonInEveryBuild() throws Exception {
    DeployedCluster cluster =
        new DeployedCluster(OwnersMode.LEADER, EnumLoops.build("ABCDE", shipped));
    cluster.start("input", INPUT);
    cluster.start("map", INPUT);
    cluster.deploy(EnumLoops.build("EDCBA", shipped));

    assertFinishes(cluster, "input", "DAECB");
    assertFinishes(cluster, "map", "BEADC");
    cluster.assertNeverBlocked();
  }

  @Test
  void aStoredFormat7RunReadsTheDeclaredOrder() throws Exception {
    WorkflowType<?, ?>[] older =
        Arrays.stream(build("ABCDE"))
            .map(type -> type.withOldRules(OldRules.EDITION_2.inFormat(7)))
            .toArray(WorkflowType<?, ?>[]::new);
    DeployedCluster cluster = new DeployedCluster(OwnersMode.LEADER, older);
    cluster.start("signal", INPUT);
    cluster.deploy(build("EDCBA"));
    cluster.signal("signal", "zones", ZONES);

    assertFinishes(cluster, "signal", "EDCBA");
  }

  private WorkflowType<?, ?>[] build(String constants) throws ReflectiveOperationException {
    return Arrays.stream(EnumLoops.build(constants, shipped))
        .map(type -> type.withOldRules(OldRules.NONE.inFormat(10)))
        .toArray(WorkflowType<?, ?>[]::new);
  }

  private void assertFinishes(DeployedCluster cluster, String id, String order) {
    cluster.signal(id, "go", "''");
    assertThat(cluster.describe(id).result())
        .as("%s", cluster.describe(id))
        .isIn("\"usual\"", "\"kept\"");
    assertThat(shipped).containsEntry(id, order);
  }

  private static String shuffled(Random random) {
    List<String> names = Arrays.asList("A", "B", "C", "D", "E");
    Collections.shuffle(names, random);
    return String.join("", names);
  }
}
