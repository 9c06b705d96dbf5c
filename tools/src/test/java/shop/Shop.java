package shop;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.LogStoreType;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunDivergence;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.ScheduleDescription;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.TypedRun;
import io.raftoral.workflow.UpdateFailedException;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.lint.LintPolicy;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import shop.woven.Carrier;
import shop.woven.Checkout;
import shop.woven.Dispatch;
import shop.woven.Loan;
import shop.woven.Purchase;
import shop.woven.Refund;
import shop.woven.Rental;
import shop.woven.Stock;

/** Configures the nodes, leaves runs of every kind open, and finishes them later. */
public final class Shop {
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  private static final byte[] KEY =
      "a key for fixtures, not a secret".getBytes(StandardCharsets.US_ASCII);
  private static final EncryptionKeys ENCRYPTING = EncryptionKeys.NONE.withEncrypting("k1", KEY);
  private static final EncryptionKeys DECRYPTING = EncryptionKeys.NONE.withDecrypting("k1", KEY);

  /** The requests that the runs of each release wait for, apart from the signal "finish". */
  private static final List<Map.Entry<String, BiConsumer<RaftoralClient, String>>> FINISHERS =
      List.of(
          Map.entry("0.2.0", Shop::finishNews),
          Map.entry("0.3.0", Queued::finish),
          Map.entry("0.5.0", Messages::finish),
          Map.entry("0.6.0", Editions::finish),
          Map.entry("0.7.0", Outages::finish),
          Map.entry("0.8.0", Lineages::finish),
          Map.entry("0.9.0", Retries::finish),
          Map.entry("0.10.0", Operators::finish));

  private static volatile boolean encrypts;
  private static volatile LintPolicy lint = LintPolicy.DEFAULT;

  private Shop() {}

  /**
   * A node: {@code NAME LISTEN PEERS DIRECTORY OWNERS}. Runs until the process is told to end, or
   * the node stops by itself.
   */
  public static void main(String[] args) throws InterruptedException {
    // The lint would double the startup time.
    lint = LintPolicy.NONE;
    CountDownLatch stopped = new CountDownLatch(1);
    NodeListener listener =
        new NodeListener() {
          @Override
          public void failed(String node, Throwable cause) {
            System.out.println(node + " stopped: " + cause);
            stopped.countDown();
          }
        };
    RaftoralNode node =
        node(args[0], args[1], args[2], Path.of(args[3]))
            .owners(Owners.of(args[4]))
            .listener(listener)
            .start();
    Runtime.getRuntime().addShutdownHook(new Thread(node::close));
    System.out.println(node.name() + " is ready: " + node.address());
    stopped.await();
    System.exit(1);
  }

  /** Returns the builder of a node that has all workflow types. */
  public static NodeBuilder node(String name, String listen, String peers, Path directory) {
    return node(name, listen, peers, directory, UnaryOperator.identity());
  }

  /** Returns the builder of a node that passes each workflow type through {@code declaration}. */
  public static NodeBuilder node(
      String name,
      String listen,
      String peers,
      Path directory,
      UnaryOperator<WorkflowType<?, ?>> declaration) {
    NodeBuilder node =
        Raftoral.node(name)
            .cluster("shop")
            .listen(listen)
            .peers(peers)
            .dataDir(directory)
            .logBytes(1 << 20);
    // The nodes of a cluster may differ in this.
    node.logStore(name.equals("n2") ? LogStoreType.ROCKSDB : LogStoreType.SEGMENTS);
    node.lint(lint).interceptor(new Watch()).clientInterceptor(new Watch());
    node.payloadStore(payloadStore(directory));
    node.valueCodec(AesGcm.of(() -> encrypts ? ENCRYPTING : DECRYPTING).withCompression());
    Stream.concat(plainTypes(), annotatedTypes()).map(declaration).forEach(node::register);
    return node;
  }

  private static Stream<WorkflowType<?, ?>> plainTypes() {
    return Stream.of(
            Kinds.ALL,
            News.ALL,
            Queued.ALL,
            Integrations.ALL,
            Tasks.ALL,
            Messages.ALL,
            Editions.ALL,
            Outages.ALL,
            Lineages.ALL,
            Defaults.ALL,
            Retries.ALL,
            Operators.ALL,
            Payments.ALL)
        .flatMap(List::stream)
        .map(WorkflowType::withDefaultRetriesAccepted);
  }

  /**
   * Returns the annotated classes. Those with runs of older editions state each step's {@code
   * retry}.
   */
  private static Stream<WorkflowType<?, ?>> annotatedTypes() {
    Carrier carrier = parcel -> "booked " + parcel;
    EffectBody<String> bank = Kinds::block;
    return Stream.of(
        WorkflowType.of(Cart.class, new Till()),
        WorkflowType.of(Tab.class),
        WorkflowType.of(Loan.class),
        WorkflowType.of(Rental.class),
        WorkflowType.of(Refund.class),
        WorkflowType.of(Dispatch.class, carrier),
        WorkflowType.of(Stock.class),
        WorkflowType.of(Checkout.class, bank),
        WorkflowType.of(Purchase.class, bank));
  }

  /** Returns the store that all nodes share, which is a sibling of their data directories. */
  private static PayloadStore payloadStore(Path dataDirectory) {
    try {
      return PayloadStore.of(
          ObjectStore.directory(Files.createDirectories(dataDirectory.resolveSibling("payloads"))));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Whether effects that are to be cut off block, as they do while runs are left open. */
  public static void effectsBlock(boolean block) {
    Kinds.opening = block;
  }

  /** Whether new values are encrypted. Nodes can always decrypt. */
  public static void encrypt(boolean enabled) {
    encrypts = enabled;
  }

  /** Whether the code of some runs does something else than before. */
  public static void codeDiffers(boolean differs) {
    News.differing = differs;
  }

  /** Waits until a node has noticed that. */
  public static void awaitDivergence(RaftoralClient client, String prefix)
      throws InterruptedException {
    while (client.describe(prefix + "changed").divergences().isEmpty()) {
      Thread.sleep(10);
    }
  }

  /**
   * Starts runs of every kind; returns when each has come to where it waits.
   *
   * @param pauseSeconds how long timers and back-offs take that are to be due later
   */
  public static void open(RaftoralClient client, String prefix, int pauseSeconds)
      throws InterruptedException {
    client.start(Kinds.VALUES, prefix + "values", Parcel.sample());
    client.start(Kinds.TIMERS, prefix + "timers", pauseSeconds);

    WorkflowHandle<String> signals = client.start(Kinds.SIGNALS, prefix + "signals", "");
    for (String word : List.of("one", "two", "two", "three")) {
      signals.signal("word", "request-" + word, word);
    }

    WorkflowHandle<Integer> account = client.start(Kinds.ACCOUNT, prefix + "account", 10);
    account.signal("add", "request-1", 5);
    account.update("take", "request-2", Integer.class, 3);
    try {
      account.update("take", "request-3", Integer.class, 100);
      throw new IllegalStateException("the update was not refused");
    } catch (UpdateFailedException refused) {
      // it is refused again when the request is repeated
    }

    client.start(Kinds.PARENT, prefix + "parent", 2);
    awaitStart(client, prefix + "parent-0").signal("finish", "request-4", "early ");
    client.start(Kinds.EFFECTS, prefix + "effects", pauseSeconds);
    for (String way : List.of("at least once", "verified", "at most once")) {
      client.start(Kinds.CUT_OFF, prefix + way, way);
    }
    client.start(Kinds.TRIP, prefix + "trip-fails", true);
    client.start(Kinds.TRIP, prefix + "trip-cancelled", false);
    client.start(Kinds.BRANCHES, prefix + "branches", 3);
    client.handle(prefix + "branches", String.class).signal("word-1", "request-5", "heard 1");
    client.start(Kinds.CHANCE, prefix + "chance", "");

    WorkflowHandle<String> rounds = client.start(Kinds.ROUNDS, prefix + "rounds", 2);
    rounds.signal("word", "request-6", "first");
    rounds.signal("word", "request-7", "second");

    TypedRun<Cart, List<String>> cart =
        client.start(Cart::run, prefix + "cart", "customer 1", LocalDate.of(2027, 3, 1));
    cart.signal(Cart::add, "tea");
    cart.signal(Cart::add, "pot");
    cart.update(Cart::remove, "tea");
    client.start(Loan::run, prefix + "loan", 1000L).signal(Loan::pay, 1L);

    openNews(client, prefix, pauseSeconds);
    Queued.open(client, prefix, pauseSeconds);
    Tasks.open(client, prefix);
    Messages.open(client, prefix);
    Editions.open(client, prefix, pauseSeconds);
    Outages.open(client, prefix);
    Lineages.open(client, prefix);
    Defaults.open(client, prefix, pauseSeconds);
    Retries.open(client, prefix, pauseSeconds);
    Operators.open(client, prefix);
    Integrations.open(client, prefix);

    client.start(Kinds.TRIP, prefix + "ended-terminated", false).terminate("no need");
    client.start(
        Kinds.TIMERS,
        prefix + "ended-late",
        1000,
        StartOptions.DEFAULT.withTimeout(Duration.ofMillis(1)));
    client.start(Kinds.PART, prefix + "ended-completed", 7).signal("finish", "request-8", "done ");
    awaitQuiet(client, prefix);
  }

  private static void openNews(RaftoralClient client, String prefix, int pauseSeconds)
      throws InterruptedException {
    RaftoralClient headed =
        client.with(
            StartOptions.DEFAULT
                .withHeader("tenant", "blue")
                .withHeader("word", "p\u0159\u00edliv"));
    headed.start(News.HEADERS, prefix + "headers", "");
    client.start(News.COPY, prefix + "copy", pauseSeconds);
    client.start(News.FAILURES, prefix + "failures-fail", true);
    client.start(News.FAILURES, prefix + "failures-known", false);

    List<Parcel.Payment> cash = List.of(new Parcel.Payment.Cash());
    StartOptions paying =
        StartOptions.DEFAULT.withSignal("pay", cash).withRequestId("start-" + prefix + "typed");
    for (int i = 0; i < 2; i++) { // the second finds the run that the first began
      client.start(News.TYPED, prefix + "typed", Parcel.sample().payments(), paying);
    }
    client
        .handle(prefix + "typed", new TypeRef<List<Parcel.Payment>>() {})
        .update("count", new TypeRef<List<Parcel.Payment>>() {}, Map.of(Parcel.Size.LARGE, 2));

    client.start(News.CHANGED, prefix + "changed", "");
    TypedRun<Rental, List<String>> rental = headed.start(Rental::run, prefix + "rental", "tent");
    rental.signal(Rental::count, Map.of("tent", 1));
    rental.update(Rental::recount, List.of(Map.of("tent", 2), Map.of("pegs", 20)));

    // A run that began anew from the middle, and one that began anew after its end.
    client.start(Kinds.SIGNALS, prefix + "again", "").signal("word", "request-13", "before");
    while (client.history(prefix + "again").count() < 2) {
      Thread.sleep(10);
    }
    client.restart(prefix + "again", 2, "request-15");
    client.start(Kinds.PART, prefix + "ended-twice", 1).signal("finish", "request-16", "once ");
    client.handle(prefix + "ended-twice").result();
    client
        .start(
            Kinds.PART,
            prefix + "ended-twice",
            2,
            StartOptions.DEFAULT.withIdReuse(IdReuse.IF_ENDED))
        .signal("finish", "request-17", "twice ");

    StartOptions soon = StartOptions.DEFAULT.withTimeout(Duration.ofMillis(200));
    client.start(News.LATE_TRIP, prefix + "ended-late-trip", 2, soon);
    client.start(News.FAILURES, prefix + "ended-failed", true).signal("finish", "request-18", "");
    for (String ended : List.of("ended-late-trip", "ended-failed")) {
      try {
        client.handle(prefix + ended).result();
      } catch (WorkflowFailedException expected) {
        // the description says how
      }
    }
  }

  /** Schedules that start nothing by themselves for years. */
  public static void schedule(RaftoralClient client) {
    client
        .schedules()
        .create(
            "leap-day",
            ScheduleTiming.cron("0 6 29 2 *", ZoneOffset.UTC),
            Kinds.PART,
            29,
            ScheduleOptions.DEFAULT.withOverlap(OverlapPolicy.BUFFER_ONE));
    client
        .schedules()
        .create(
            "paused",
            ScheduleTiming.every(Duration.ofHours(1)),
            Kinds.PART,
            1,
            ScheduleOptions.DEFAULT);
    client.schedules().pause("paused");
    client
        .schedules()
        .put(
            "stock-taking",
            ScheduleTiming.cron("30 2 29 2 *", ZoneId.of("Europe/Prague")),
            Loan::run,
            5L,
            ScheduleOptions.DEFAULT
                .withHeader("by", "the clock")
                .withRunTimeout(Duration.ofDays(36500)));
    client.schedules().trigger("stock-taking");
    client.schedules().trigger("leap-day");
    Queued.schedule(client);
    Lineages.schedule(client);
    Retries.schedule(client);
  }

  /** Finishes the open runs with this ID prefix, and returns their outcomes by ID. */
  public static Map<String, String> finish(RaftoralClient client, String prefix, Origin origin) {
    List<RunSummary> open =
        runs(client, prefix).filter(run -> run.status() == RunStatus.RUNNING).toList();
    // Requests that were answered before are not carried out again.
    client.handle(prefix + "signals").signal("word", "request-one", "one");
    client.handle(prefix + "account").signal("add", "request-1", 5);
    client.handle(prefix + "account").update("take", "request-2", Integer.class, 3);
    client.handle(prefix + "account").update("take", "request-9", Integer.class, 1);
    client.handle(prefix + "rounds").signal("word", "request-6", "first");
    client.handle(prefix + "rounds").signal("word", "request-10", "third");
    client.handle(prefix + "branches").signal("word-0", "request-11", "heard 0");
    client.handle(prefix + "branches").signal("word-2", "request-12", "heard 2");
    client.find(Cart.class, prefix + "cart").signal(Cart::add, "cup");
    client.find(Loan.class, prefix + "loan").signal(Loan::pay, 9L);
    client.cancel(prefix + "trip-cancelled", "no holidays");
    FINISHERS.stream()
        .filter(each -> origin.has(each.getKey()))
        .forEach(each -> each.getValue().accept(client, prefix));
    Optional<Worker> worker =
        origin.has("0.4.0") ? Optional.of(Tasks.finish(client, prefix)) : Optional.empty();

    for (RunSummary run : open) {
      if (Stream.of("-asked", "trip-cancelled", "-orphan").noneMatch(run.workflowId()::endsWith)) {
        client.handle(run.workflowId()).signal("finish", "finish-" + run.workflowId(), "finished ");
      }
    }
    Map<String, String> ends = new TreeMap<>();
    for (RunSummary run : open) {
      try {
        client.handle(run.workflowId()).result(PATIENCE);
      } catch (WorkflowFailedException expected) {
        // the description says how
      }
      RunDescription end = client.describe(run.workflowId());
      ends.put(
          run.workflowId(),
          end.summary().status()
              + " "
              + end.result()
              + " "
              + end.failureType()
              + " "
              + end.failureMessage()
              + " "
              + (origin.has("0.2.0") ? causes(end) + " " + end.headers() + " " : "")
              + end.variables());
    }
    worker.ifPresent(Worker::close);
    return ends;
  }

  private static void finishNews(RaftoralClient client, String prefix) {
    client.find(Rental.class, prefix + "rental").signal(Rental::count, Map.of("rope", 1));
    client
        .handle(prefix + "typed")
        .signal("last", "request-19", List.of(new Parcel.Payment.Invoice(LocalDate.EPOCH)));
    client.restart(prefix + "again", 2, "request-15");
  }

  /**
   * What clients can see of the runs with this ID prefix and of all schedules, in lines that stay
   * true while runs go on.
   */
  public static List<String> picture(RaftoralClient client, String prefix, Origin origin) {
    List<String> lines = new ArrayList<>();
    for (RunSummary run :
        runs(client, prefix).sorted((a, b) -> Long.compare(a.run(), b.run())).toList()) {
      lines.add(
          run.run()
              + " "
              + run.workflowId()
              + " "
              + run.type()
              + " "
              + run.version()
              + " "
              + run.status()
              + (origin.has("0.2.0") ? " before " + run.successor() : "")
              + (origin.has("0.6.0")
                  ? " edition " + client.edition(run.workflowId(), run.run())
                  : ""));
      client
          .warnings(run.workflowId(), run.run())
          .forEach(warning -> lines.add(run.run() + " warning " + warning.kind()));
    }
    for (String id :
        runs(client, prefix).map(RunSummary::workflowId).distinct().sorted().toList()) {
      RunDescription run = client.describe(id);
      lines.add(
          id
              + " input "
              + run.input()
              + " result "
              + run.result()
              + " "
              + run.failureType()
              + " "
              + run.failureMessage());
      lines.add(
          id
              + " after "
              + run.previous()
              + " of "
              + run.parent()
              + " with "
              + run.headers()
              + " "
              + run.signals()
              + " "
              + causes(run));
      for (RunDivergence divergence : run.divergences()) {
        RunProblem problem = divergence.problem();
        lines.add(
            id
                + " did something else on "
                + divergence.node()
                + " at "
                + divergence.at()
                + " "
                + problem.kind()
                + " "
                + problem.position()
                + " "
                + problem.expected()
                + " "
                + problem.actual()
                + " "
                + problem.line());
      }
      client
          .history(id)
          .map(entry -> line(entry, origin))
          .forEach(line -> lines.add(id + " " + line));
    }
    for (ScheduleDescription schedule : client.schedules().list()) {
      lines.add(
          schedule.id()
              + " "
              + schedule.type()
              + " "
              + schedule.input()
              + " "
              + schedule.timing()
              + " "
              + schedule.options()
              + " "
              + schedule.created()
              + " "
              + schedule.paused()
              + " "
              + schedule.next()
              + " "
              + schedule.last()
              + " "
              + schedule.lastWorkflowId()
              + " "
              + schedule.started());
    }
    lines.addAll(Queued.picture(client));
    lines.addAll(Operators.picture(client));
    return lines;
  }

  /** How a run has failed, with its causes. */
  private static String causes(RunDescription run) {
    String trace = run.failureTrace();
    return trace == null ? "" : withoutPlaces(trace);
  }

  /** A text, or an exception with its causes, in one line. */
  private static String withoutPlaces(String text) {
    return text.lines().filter(line -> !line.startsWith("\t")).collect(Collectors.joining(" "));
  }

  private static String line(HistoryEntry entry, Origin origin) {
    return entry.branch()
        + entry.position()
        + " "
        + entry.time()
        + " "
        + entry.kind()
        + " "
        + entry.name()
        + " "
        + (origin.has("0.2.0") ? withoutPlaces(entry.value()) : entry.value())
        + " "
        + entry.term();
  }

  private static Stream<RunSummary> runs(RaftoralClient client, String prefix) {
    return client.stream(RunFilter.ALL).filter(run -> run.workflowId().startsWith(prefix));
  }

  private static WorkflowHandle<String> awaitStart(RaftoralClient client, String id)
      throws InterruptedException {
    while (runs(client, id).findAny().isEmpty()) {
      Thread.sleep(10);
    }
    return client.handle(id, String.class);
  }

  /** Waits until none of the journals has grown for a second. */
  private static void awaitQuiet(RaftoralClient client, String prefix) throws InterruptedException {
    String before = "";
    while (true) {
      String now =
          runs(client, prefix).map(run -> run.run() + "=" + run.checkpoints()).toList().toString();
      if (now.equals(before)) {
        return;
      }
      before = now;
      Thread.sleep(1000);
    }
  }
}
