package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.raftoral.transport.tls.CertificateIdentity;
import io.raftoral.workflow.RefusedException.RefusalDetail;
import io.raftoral.workflow.internal.access.AccessFile;
import io.raftoral.workflow.internal.client.ClientCodec;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.payload.ValueReference;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Answer.Refusal;
import io.raftoral.workflow.internal.wire.CompletionToken;
import io.raftoral.workflow.internal.wire.Request;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.event.EventRecordingLogger;
import org.slf4j.event.SubstituteLoggingEvent;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.helpers.SubstituteLogger;

/** Checks every node request against every role. A new request needs a row in {@link #ALLOWED}. */
class NodeAccessTest extends RequestServerFixture {
  /**
   * The callers that may send each request. The caller "service" has the starter and reader roles,
   * and "joiner" is a node that is not a member.
   */
  private static final String ALLOWED =
      """
      AcceptBuild: member operator
      AcceptChange: member operator
      Announce: member
      AskCluster: member operator reader service
      AskCluster brief: joiner member operator reader service starter worker
      AskExtensionAge: member
      AskFailingSteps: member operator reader service
      AskInbox: member operator reader service
      AskMembers: joiner member operator reader service starter worker
      AskNode: member operator reader service
      AskNode brief: joiner member operator reader service starter worker
      AskPermit: member
      AskQueues: member operator reader service
      AskRecovery: member operator reader service
      AskRecovery state: joiner member operator reader service starter worker
      AskSchedules: member operator reader service
      AskStatistics: member operator reader service
      AskTasks: member operator reader service worker
      AskTypes: member operator reader service
      AwaitChanges: member operator reader service
      AwaitEnd: member operator reader service
      AwaitTasks: member operator worker
      AwaitUpdate: member operator reader service
      Bundle: member
      Cancel: member operator
      ChangeExporter: member operator
      ChangeMember: member operator
      ChangeQueue: member operator
      ChangeRecovery: member operator
      ChangeSchedule: member operator
      CompleteStep: member operator
      CreateSchedule: member operator
      DecideStep: member operator
      Delete: member operator
      Describe: member operator reader service
      Diverged: member
      Download: member operator reader service
      Download temporary: member operator reader service worker
      EraseValues: member operator
      ExchangeTasks: member operator worker
      ExtendLease: member
      History: member operator reader service
      ListRuns: member operator reader service
      PauseType: member operator
      PollWaits: member operator reader service
      PrepareUpload: member operator reader service starter worker
      Probe: member
      PutQueue: member operator
      Query: member operator reader service
      Query settle: member
      ReadExport: member operator reader service
      ReplayRuns: member
      Replicas: member operator reader service
      Replicas retry: member operator
      Replicas skip: member operator
      ReportAbandoned: member operator worker
      Restart: member operator
      Search: member operator reader service
      Signal: member operator service starter
      Signal completion: member operator service starter worker
      Signal update: member operator service
      Start: member operator service starter
      StartAgain: member operator service starter
      StartAgain update: member operator service
      TakeBackup: member operator
      UpdateWaits: member operator reader service
      Upload: member operator reader service starter worker
      Upload for state: member
      """;

  private static final CertificateIdentity MEMBER = CertificateIdentity.node("c", "n2");
  private static final Request TERMINATE = new Request.Cancel("w", "r", "", true, 0, "ada");
  private static final byte[] JSON = {'1'};

  @TempDir private Path directory;
  private final Queue<SubstituteLoggingEvent> events = new ArrayDeque<>();
  private final Logger log =
      new EventRecordingLogger(new SubstituteLogger("audit", events, false), events);
  private final List<Request> executed = new ArrayList<>();
  private AccessFile file;
  private NodeAccess access;

  @BeforeEach
  void grantRoles() throws IOException {
    String rules =
        """
        operator certificate operator
        reader certificate reader
        starter certificate starter
        starter,reader certificate service
        worker certificate worker tasks=render
        proxy certificate proxy
        operator user unlisted
        operator token unlisted 0123456789abcdef0123
        """;
    file = AccessFile.read(Files.writeString(directory.resolve("access"), rules));
    access = access(file, Runnable::run);
  }

  private NodeAccess access(@Nullable AccessFile rules, @Nullable Executor writer) {
    return new NodeAccess(members(), rules, new NodeAudit("n1", _ -> log, log, writer));
  }

  @Test
  void everyRequestIsAllowedForExactlyTheListedCallers() {
    Map<String, CertificateIdentity> callers = new TreeMap<>();
    Stream.of("operator", "reader", "starter", "service", "worker", "proxy", "unlisted", "n2")
        .forEach(name -> callers.put(name, client(name)));
    callers.put("member", MEMBER);
    // A node named "operator" must not get the roles of the client with that name. Likewise,
    // the client named "n2" must not get the rights of node n2.
    callers.put("joiner", CertificateIdentity.node("c", "operator"));
    for (boolean strict : List.of(false, true)) {
      List<String> rows = new ArrayList<>();
      requests()
          .forEach((name, request) ->
              rows.add(
                  name
                      + ": "
                      + callers.entrySet().stream()
                          .filter(caller ->
                              executes(
                                  caller.getValue(),
                                  strict ? new Request.Strict(request) : request))
                          .map(Map.Entry::getKey)
                          .collect(Collectors.joining(" "))));
      assertThat(rows).containsExactlyInAnyOrderElementsOf(ALLOWED.lines().toList());
    }
    assertThat(requests().values()).noneMatch(request -> executes(null, request));
  }

  @Test
  void aDenialHasItsCodeAndTheWordsThatOlderClientsMatch() {
    var call = new ClientCodec.Call(TERMINATE, false);
    var denial = (Answer.Refused) send(client("reader"), call, 0).join();

    assertThat(denial.detail()).isEqualTo(RefusalDetail.DENIED);
    assertThat(denial.message()).startsWith("reader is not authorized: ");
  }

  @Test
  void onlyMembersForwardRequests() {
    for (var call :
        List.of(
            new ClientCodec.Call(TERMINATE, true), new ClientCodec.Call(TERMINATE, false, true))) {
      for (String name : List.of("reader", "operator", "n2")) {
        assertRefused(send(client(name), call, 0).join(), Refusal.BAD_REQUEST);
      }
      assertRefused(send(CertificateIdentity.node("c", "n4"), call, 0).join(), Refusal.UNAVAILABLE);
      events.clear();
      send(MEMBER, call, 0).join();
      assertThat(events).isEmpty();
    }
    assertThat(executed).containsExactly(TERMINATE, TERMINATE);
  }

  @Test
  void aWorkerAsksOnlyForItsTasks() {
    for (List<String> names :
        List.of(List.of("render"), List.of("pay"), List.of("render", "pay"))) {
      assertThat(
              List.<Request>of(
                  new Request.AwaitTasks("n1", "w", names),
                  new Request.ReportAbandoned("n1", "w", names, 1, false),
                  new Request.ExchangeTasks("n1", "w", names, List.of(), "t", 1, 1_000)))
          .map(request -> executes(client("worker"), request))
          .containsOnly(!names.contains("pay"));
    }
  }

  @Test
  void everyChangeAndExportIsLoggedWithTheCertificate() {
    requests()
        .forEach((name, request) -> {
          events.clear();
          if (!executes(client("operator"), request)
              || request instanceof Request.Command
              || name.matches(
                  "AcceptBuild|EraseValues|ReadExport|TakeBackup|History|ListRuns|Search|Replicas .*")) {
            assertThat(entries())
                .as(name)
                .singleElement()
                .asString()
                .startsWith("urn:raftoral:c:client:operator asks n1");
          }
        });
  }

  @Test
  void aClientCannotForgeItsNameOrAnEntry() {
    assertThat(executes(MEMBER, new Request.Cancel("a\nb", "r", "", true, 0, "ada"))).isTrue();
    assertThat(entries())
        .containsExactly(
            "urn:raftoral:c:node:n2 asks n1 for the termination of \"a?b\" (request id r)");
    assertThat(((Request.Cancel) executed.getFirst()).by()).isEqualTo("n2 for ada");
  }

  @Test
  void aStalledAuditLogDelaysAndThenRefusesChangesButNotReads() {
    Queue<Runnable> stalled = new ArrayDeque<>();
    access = access(file, stalled::add);
    var call = new ClientCodec.Call(TERMINATE, false);
    int half = NodeAudit.MAX_WAITING_BYTES / 2;
    CompletableFuture<Answer> waiting = send(client("operator"), call, half);
    assertRefused(send(client("operator"), call, half).join(), Refusal.OVERLOADED);
    assertThat(executed).isEmpty();
    assertThat(executes(client("reader"), new Request.Describe("w"))).isTrue();

    stalled.remove().run();
    assertThat(waiting).isCompleted();
    assertThat(entries()).hasSize(1);
    assertThat(send(client("operator"), call, half)).isNotDone();
  }

  @Test
  void aRequestThatGetsNoAuditThreadUsesNoCapacity() {
    AtomicBoolean exhausted = new AtomicBoolean(true);
    access =
        access(
            file,
            task -> {
              if (exhausted.getAndSet(false)) {
                throw new OutOfMemoryError("unable to create native thread");
              }
              task.run();
            });
    ClientCodec.Call call = new ClientCodec.Call(START, false);
    int half = NodeAudit.MAX_WAITING_BYTES / 2;
    assertThat(catchThrowable(() -> send(client("operator"), call, half).join()))
        .hasMessageContaining("native thread");

    send(client("operator"), call, half).join();
    assertThat(executed).containsExactly(START);
  }

  @Test
  void anUnreadableFileRefusesClientsRetryablyButNotMembers() throws IOException {
    Files.delete(directory.resolve("access"));
    file.poll();
    file.poll();
    assertRefused(
        send(client("operator"), new ClientCodec.Call(START, false), 0).join(),
        Refusal.UNAVAILABLE);
    assertThat(executes(MEMBER, START)).isTrue();
  }

  @Test
  void withoutAFileEveryClientIsAnAuditedOperator() {
    access = access(null, null);
    assertThat(executes(client("unlisted"), TERMINATE)).isTrue();
    assertThat(executed).containsExactly(TERMINATE);
    assertThat(entries()).singleElement().asString().contains("client:unlisted");
  }

  @Test
  void membersWithOtherRulesAreReportedUntilTheyHaveTheSame() {
    AccessMonitor monitor = new AccessMonitor(members(), file);
    others.add(() -> bytes(new Answer.Node(status("n2"), "", List.of())));
    others.add(() -> bytes(new Answer.Node(status("n3"), "other", List.of())));
    monitor.check();
    assertThat(String.join("\n", monitor.warnings()))
        .contains("n2 has no access file", "n3 has a different access file");

    var ask = new ClientCodec.Call(new Request.AskNode(true), false);
    others.add(() -> bytes(send(MEMBER, ask, 0).join()));
    others.add(() -> bytes(send(MEMBER, ask, 0).join()));
    monitor.check();
    assertThat(monitor.warnings()).isEmpty();
    assertThat(((Answer.Node) send(client("reader"), ask, 0).join()).accessDigest()).isEmpty();
  }

  private static CertificateIdentity client(String name) {
    return CertificateIdentity.client("c", name);
  }

  private List<String> entries() {
    return events.stream()
        .map(event ->
            MessageFormatter.basicArrayFormat(event.getMessage(), event.getArgumentArray()))
        .toList();
  }

  private boolean executes(@Nullable CertificateIdentity sender, Request request) {
    executed.clear();
    send(sender, new ClientCodec.Call(request, false), 0).join();
    return !executed.isEmpty();
  }

  private CompletableFuture<Answer> send(
      @Nullable CertificateIdentity sender, ClientCodec.Call call, int bytes) {
    return access.serve(
        sender,
        call,
        bytes,
        Deadline.after(LONG),
        request -> {
          executed.add(request);
          return CompletableFuture.completedFuture(new Answer.Node(status("n1"), "", List.of()));
        });
  }

  /** Returns one request of each type, and the variants whose fields change the permission. */
  private static Map<String, Request> requests() {
    Map<String, Request> all = new TreeMap<>();
    subtypes(Request.class)
        .filter(type -> type != Request.Strict.class)
        .forEach(type ->
            all.put(
                type.getSimpleName(),
                (Request) Objects.requireNonNull(sample(type), type.getName())));
    String completion = new CompletionToken("w", "approval", new UUID(1, 2)).signal();
    all.put("AskCluster brief", new Request.AskCluster(true));
    all.put("AskNode brief", new Request.AskNode(true));
    all.put("Upload for state", new Request.Upload("", List.of(), JSON, true));
    ValueReference input =
        new ValueReference("transfers/1-" + "a".repeat(32), 1, "b".repeat(64), "");
    all.put("Download temporary", new Request.Download(Payloads.text(input.encode()), 0));
    all.put("AskRecovery state", Request.AskRecovery.STATE_ONLY);
    all.put("Query settle", Request.Query.settle("w"));
    all.put("Replicas retry", new Request.Replicas("w", Request.Replicas.Decision.RETRY));
    all.put("Replicas skip", new Request.Replicas("w", Request.Replicas.Decision.SKIP));
    all.put("Signal completion", new Request.Signal("w", "r", completion, JSON, false));
    all.put("Signal update", new Request.Signal("w", "r", completion, JSON, true));
    all.put(
        "StartAgain update",
        ((Request.StartAgain) Objects.requireNonNull(all.get("StartAgain"))).withUpdate("u", JSON));
    return all;
  }

  private static Stream<Class<?>> subtypes(Class<?> type) {
    return type.isSealed()
        ? Stream.of(type.getPermittedSubclasses()).flatMap(NodeAccessTest::subtypes)
        : Stream.of(type);
  }

  /**
   * Returns a sample value of a type, or null if none can be built from default values. All numbers
   * are 2, so that node IDs refer to n2.
   */
  private static @Nullable Object sample(Class<?> type) {
    if (type.isEnum()) {
      return type.getEnumConstants()[0];
    }
    if (!type.isRecord()) {
      return Map.<Class<?>, Object>of(
              String.class,
              "",
              long.class,
              2L,
              int.class,
              2,
              boolean.class,
              false,
              byte[].class,
              JSON,
              List.class,
              List.of(),
              Map.class,
              Map.of())
          .get(type);
    }
    Class<?>[] types =
        Stream.of(type.getRecordComponents())
            .map(RecordComponent::getType)
            .toArray(Class<?>[]::new);
    try {
      return type.getConstructor(types)
          .newInstance(Stream.of(types).map(NodeAccessTest::sample).toArray());
    } catch (ReflectiveOperationException | IllegalArgumentException rejected) {
      return null;
    }
  }
}
