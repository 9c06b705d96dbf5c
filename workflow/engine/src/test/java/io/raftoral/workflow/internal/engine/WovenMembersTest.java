package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.ReplicatedList;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.engine.read.QueryTask;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A workflow behaves as its source code reads, whatever the compiler and the weaver generate.
 * Stored runs keep their behaviour.
 */
class WovenMembersTest {
  record Receipt(String id) {}

  static class Entity {
    public String id = "e";
  }

  static class Invoice extends Entity {
    public int cents = 5;
  }

  abstract static class Template<I, T> {
    abstract T fetch(I id);

    @SideEffect(timeout = "10m")
    public List<Receipt> list() {
      return List.of(new Receipt("r"));
    }

    @SideEffect(timeout = "10m")
    public T echo(T value) {
      return value;
    }

    Object fetchInTemplate(I id) {
      return fetch(id);
    }
  }

  @DistributedWorkflow
  public static class Results extends Template<String, Receipt> {
    @Replicated private String seen = "";

    public String run(String form) {
      Object result =
          switch (form) {
            case "overridden" -> fetchInTemplate("r");
            case "inherited" -> ((List<?>) list()).getFirst();
            case "inheritedVariable" -> erased().echo(new Receipt("r"));
            case "classArgument" -> get(new Receipt("r"), (Class<?>) Receipt.class);
            case "interfaceArgument" -> get("r", Comparable.class);
            case "subclassOfArgument" -> get(new Invoice(), (Class<?>) Entity.class);
            case "subclassOfBound" -> saveAll(List.of(new Invoice())).size();
            default -> failure();
          };
      seen = result instanceof Map ? "Map" : result.getClass().getSimpleName();
      Workflow.receive("go", String.class);
      return seen;
    }

    @SuppressWarnings("unchecked") // keeps the compiler from casting the result
    private Template<?, Object> erased() {
      return (Template<?, Object>) (Template<?, ?>) this;
    }

    private Object failure() {
      try {
        return connect();
      } catch (Exception e) {
        return e;
      }
    }

    @SideEffect(
        timeout = "10m",
        delivery = Delivery.AT_MOST_ONCE,
        retry = @Retry(attempts = 1, notExecutedOn = SocketTimeoutException.class))
    String connect() throws SocketTimeoutException {
      throw new SocketTimeoutException("connect timed out");
    }

    @SideEffect(timeout = "10m", name = "overload")
    Integer fetch(Integer id) {
      return id;
    }

    @Override
    @SideEffect(timeout = "10m")
    Receipt fetch(String id) {
      return new Receipt(id);
    }

    @SideEffect(timeout = "10m")
    <E extends Entity> List<E> saveAll(List<E> entities) {
      return entities;
    }

    @SideEffect(timeout = "10m")
    <R> R get(Object value, Class<R> type) {
      return type.cast(value);
    }
  }

  private static final WorkflowType<?, ?> RESULTS = WorkflowType.of(Results.class);

  @ParameterizedTest
  @CsvSource({
    "overridden, Map, Receipt",
    "inherited, Map, Receipt",
    "inheritedVariable, Map, Receipt",
    "classArgument, Map, Receipt",
    "interfaceArgument, String, String",
    "subclassOfArgument, Map, Map",
    "subclassOfBound, Integer, Integer"
  })
  void newRunsGetTheDeclaredOutcomeAndStoredFormat7RunsKeepTheirs(
      String form, String before, String now) {
    var cluster =
        new DeployedCluster(
            OwnersMode.LEADER, RESULTS.withOldRules(OldRules.EDITION_2.inFormat(7)));
    cluster.start("old", "'" + form + "'");
    cluster.deploy(RESULTS);
    cluster.start("new", "'" + form + "'");

    assertResult(cluster, "old", before);
    assertResult(cluster, "new", now);
  }

  @Test
  void aSingleAttemptThatWasNotExecutedThrowsItsOwnException() {
    assertResult(start(Results.class, "'notExecuted'"), "w", "SocketTimeoutException");
  }

  abstract static class Collecting {
    private String ids = "";

    public String run(List<Receipt> first) {
      add(first);
      Workflow.receive("go", String.class);
      return ids;
    }

    @Signal
    public void add(List<Receipt> receipts) {
      ids += receipts.getFirst().id();
    }

    @Query
    public String status() {
      return ids;
    }
  }

  @DistributedWorkflow
  public static class InheritedEntry extends Collecting {}

  @DistributedWorkflow
  public static class OwnEntry extends Collecting {
    public String begin(String id) {
      return run(List.of(new Receipt(id)));
    }
  }

  @Test
  void anEntryMethodIsInheritedFromAPackagePrivateClass() {
    assertResult(start(InheritedEntry.class, "[{'id':'a'}]"), "w", "a");
  }

  @Test
  void handlersAreInheritedFromAPackagePrivateClassExceptInAStoredFormat7Run() {
    WorkflowType<?, ?> type = WorkflowType.of(OwnEntry.class);
    var cluster =
        new DeployedCluster(OwnersMode.LEADER, type.withOldRules(OldRules.EDITION_2.inFormat(7)));
    cluster.start("old", "'a'");
    cluster.signal("old", "add", "[{'id':'b'}]");
    cluster.deploy(type);
    cluster.start("w", "'a'");
    cluster.signal("w", "add", "[{'id':'b'}]");

    assertResult(cluster, "old", "a");
    assertResult(cluster, "w", "ab");
    assertThat(status(cluster)).isEqualTo("\"ab\"");
  }

  @DistributedWorkflow
  public static class OwnHandler extends Collecting {
    public String begin(String id) {
      Workflow.context().onSignal("add", Receipt[].class, all -> add(List.of(all)));
      return run(List.of(new Receipt(id)));
    }
  }

  @DistributedWorkflow
  public static class OwnReceive extends Collecting {
    public String begin(String id) {
      return id + run(List.of(Workflow.receive("add", Receipt[].class)));
    }
  }

  @DistributedWorkflow
  public static class ParsedTimeout extends Collecting {
    public String begin(String id) {
      return id
          + run(
              List.of(
                  Workflow.receive("add", Receipt[].class, Duration.parse("PT1H")).orElseThrow()));
    }
  }

  static final class Mailbox {
    private Mailbox() {}

    static List<Receipt> added() {
      return List.of(Workflow.receive("add", Receipt[].class));
    }

    static List<Receipt> next(String signal) {
      return List.of(Workflow.receive(signal, Receipt[].class));
    }
  }

  @DistributedWorkflow
  public static class ReceiveInHelper extends Collecting {
    public String begin(String id) {
      return id + run(Mailbox.added());
    }
  }

  @DistributedWorkflow
  public static class NameAsArgument extends Collecting {
    public String begin(String id) {
      return id + run(Mailbox.next("add"));
    }
  }

  @DistributedWorkflow
  public static class ComputedName extends Collecting {
    public String begin(String id) {
      return id + run(Mailbox.next(id + "dd"));
    }
  }

  @DistributedWorkflow
  public static class OtherName extends Collecting {
    public String begin(String id) {
      return id + run(List.of(Workflow.receive("other", Receipt[].class)));
    }
  }

  @Test
  void codeThatTakesAnotherMessageInheritsTheHandler() {
    var cluster = start(OtherName.class, "'a'");
    cluster.signal("w", "other", "[{'id':'b'}]");
    cluster.signal("w", "add", "[{'id':'c'}]");

    assertResult(cluster, "w", "abc");
  }

  @ParameterizedTest
  @ValueSource(
      classes = {
        OwnHandler.class,
        OwnReceive.class,
        ParsedTimeout.class,
        ReceiveInHelper.class,
        NameAsArgument.class,
        ComputedName.class
      })
  void codeThatTakesAMessageItselfDoesNotInheritItsHandler(Class<?> type) {
    var cluster = start(type, "'a'");
    cluster.signal("w", "add", "[{'id':'b'}]");

    assertResult(cluster, "w", "ab");
  }

  static final class Audit {
    private Audit() {}

    static String note(First workflow) {
      return workflow.name();
    }

    static String note(Second workflow) {
      return workflow.name();
    }
  }

  @DistributedWorkflow
  static class First {
    public String run() {
      return Audit.note(this) + Workflow.receive("go", String.class);
    }

    @SideEffect(timeout = "10m")
    private String name() {
      return "First";
    }
  }

  @DistributedWorkflow
  static class Second {
    public String run() {
      return Audit.note(this) + Workflow.receive("go", String.class);
    }

    @SideEffect(timeout = "10m")
    private String name() {
      return "Second";
    }
  }

  abstract static class Top {
    @Replicated String name = "";
  }

  @DistributedWorkflow
  static class Third extends Top {
    public String run() {
      return "Third" + Workflow.receive("go", String.class);
    }
  }

  @DistributedWorkflow
  static class Fourth extends Top {
    private class Inner {
      private void assign() {
        name = "Fourth";
      }
    }

    public String run() {
      new Inner().assign();
      return name + Workflow.receive("go", String.class);
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {First.class, Second.class, Third.class, Fourth.class})
  void workflowsShareHelpersAndSuperclasses(Class<?> workflow) {
    assertResult(start(workflow, "null"), "w", workflow.getSimpleName());
  }

  abstract static class Counting {
    @Replicated int count;

    public void run() {
      count = 2;
      Workflow.receive("go", String.class);
    }

    @Query
    int status() {
      return count;
    }
  }

  @DistributedWorkflow
  static class TimeInConstructor extends Counting {
    final Instant began = Workflow.now();
  }

  @DistributedWorkflow
  static class ListInConstructor extends Counting {
    private final ReplicatedList<String> items = new ReplicatedList<>("items");

    ListInConstructor() {
      items.addAll(List.of("a", "b"));
    }

    @Override
    @Query
    int status() {
      return items.size();
    }
  }

  @DistributedWorkflow
  static class ReplacedList {
    private ReplicatedList<String> items = new ReplicatedList<>("first");

    public void run() {
      items = new ReplicatedList<>("second");
      items.addAll(List.of("a", "b"));
      Workflow.receive("go", String.class);
    }

    @Query
    int status() {
      return items.size();
    }
  }

  abstract static class Printable {
    int count;

    public void run() {
      count = 2;
      Workflow.receive("go", String.class);
    }

    @Override
    public String toString() {
      return String.valueOf(count);
    }
  }

  @DistributedWorkflow
  static class Concatenated extends Printable {
    @Query
    int status() {
      return Integer.parseInt("+" + this);
    }
  }

  @DistributedWorkflow
  static class Viewed extends Printable {
    private final IntSupplier view = new View();

    class View implements IntSupplier {
      @Override
      public int getAsInt() {
        return count;
      }
    }

    @Query
    int status() {
      return view.getAsInt();
    }
  }

  static final class AuditLogger {
    final List<String> lines = new ArrayList<>();
  }

  @DistributedWorkflow
  static class Audited {
    private final AuditLogger audit = new AuditLogger();

    public void run() {
      audit.lines.addAll(List.of("a", "b"));
      Workflow.receive("go", String.class);
    }

    @Query
    int status() {
      return audit.lines.size();
    }
  }

  @ParameterizedTest
  @ValueSource(
      classes = {
        TimeInConstructor.class,
        ListInConstructor.class,
        ReplacedList.class,
        Concatenated.class,
        Viewed.class,
        Audited.class
      })
  void aQuerySeesTheStateOfTheRun(Class<?> workflow) {
    assertThat(status(start(workflow, "null"))).isEqualTo("2");
  }

  private static DeployedCluster start(Class<?> workflow, String input) {
    var cluster = new DeployedCluster(OwnersMode.LEADER, WorkflowType.of(workflow));
    cluster.start("w", input);
    return cluster;
  }

  private static void assertResult(DeployedCluster cluster, String id, String expected) {
    var _ =
        cluster.send(
            new Request.Signal(
                id, cluster.nextRequestId(), "go", DeployedCluster.json("''"), false));
    assertThat(cluster.describe(id).result())
        .as("%s", cluster.describe(id))
        .isEqualTo('"' + expected + '"');
    assertThat(cluster.describe(id).divergences()).isEmpty();
    cluster.assertNeverBlocked();
  }

  private static String status(DeployedCluster cluster) {
    var request = new Request.Query("w", "status", DeployedCluster.json("null"));
    try (QueryTask query =
        cluster.three.engine(cluster.three.leader()).views().beginQuery(request)) {
      var _ = query.advance();
      cluster.three.settle();
      assertThat(query.advance()).isEqualTo(QueryTask.Step.READY);
      return new String(((Answer.Answered) query.execute()).json(), StandardCharsets.UTF_8);
    }
  }
}
