package io.raftoral.simulation.cluster;

import io.raftoral.simulation.linearizability.Model;
import io.raftoral.workflow.IdReuse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The manual's client API as a sequential specification, for one workflow ID of {@link
 * ClientHistory#type}. A run processes its messages at any time after they are acknowledged, so the
 * checker's state is the set of all states that explain the responses so far.
 *
 * <p>A request ID must be recognized within the documented window, and forgotten outside it. After
 * an ID reuse, it must be free for a different message, unless it is under seven days old.
 */
final class ClientModel implements Model<Set<ClientModel.State>, ClientModel.Call, String> {
  static final String OK = "ok";
  static final Set<String> LAST_MESSAGES = Set.of("end", "fail", "continue");

  private static final String OPEN = "open";
  private static final String CONTINUED = "continued";

  sealed interface Call {}

  /** The request ID is empty for a plain start, and the message if there is no signal. */
  record Start(String requestId, IdReuse reuse, String input, String message) implements Call {}

  record Signal(String requestId, String message) implements Call {}

  record Update(String requestId, String value) implements Call {}

  record Stop(String requestId, boolean terminate) implements Call {}

  record Restart(String requestId, int position) implements Call {}

  /** Responds to the completion that a run has created. */
  record Complete(long run, String value) implements Call {}

  record Delete(long run) implements Call {}

  /** Awaits the handle of a start, or {@code handle(id)} if the run is 0. */
  record Await(long run) implements Call {}

  /** Minutes pass, or else more than both the retention period and seven days. */
  record Pause(boolean exceedsRetention) implements Call {}

  /** Runs refer to each other by their index in {@link State#runs}. */
  private static final class Run {
    /** 0 until a response reveals it. */
    long number;

    int first;
    int original;
    int completionOf;
    int childrenOf;
    boolean continues;
    String input = "";
    List<String> messages = List.of();
    String status = OPEN;
    boolean cancelled;
    boolean deleted;

    /** Whether retention kept it only for a later run. */
    boolean overdue;

    Run copy() {
      Run copy = new Run();
      copy.number = number;
      copy.first = first;
      copy.original = original;
      copy.completionOf = completionOf;
      copy.childrenOf = childrenOf;
      copy.continues = continues;
      copy.input = input;
      copy.messages = messages;
      copy.status = status;
      copy.cancelled = cancelled;
      copy.deleted = deleted;
      copy.overdue = overdue;
      return copy;
    }

    boolean isOpen() {
      return status.equals(OPEN);
    }

    @Override
    public String toString() {
      return "#"
          + number
          + List.of(first, original, completionOf, childrenOf, continues, input, messages, status)
          + (cancelled ? " cancelled" : "")
          + (deleted ? " deleted" : overdue ? " overdue" : "");
    }
  }

  /**
   * The last run that knows a request ID, and whether its successor would take the ID over.
   *
   * @param receiver the run that still knows the ID after seven days
   */
  private record Holder(int run, int receiver, boolean recent) {
    Holder(int receiver) {
      this(receiver, receiver, true);
    }

    Holder passedTo(int successor) {
      return recent ? new Holder(successor, receiver, true) : this;
    }

    Holder aged() {
      return new Holder(receiver, receiver, false);
    }
  }

  /** The holders differ if a later run may have received the message again, which renews its ID. */
  private record Receipt(Call call, int run, Holder certain, Holder possible) {
    Receipt passedTo(int successor, boolean mayBeRenewed) {
      Holder renewed = mayBeRenewed ? new Holder(successor) : possible.passedTo(successor);
      return new Receipt(call, run, certain.passedTo(successor), renewed);
    }

    Receipt aged() {
      return new Receipt(call, run, certain.aged(), possible.aged());
    }
  }

  /** Modified only between {@link #copy} and its first comparison. */
  static final class State {
    private final List<Run> runs = new ArrayList<>();

    /** Sorted by request ID, and then newest first. */
    private final List<Receipt> receipts = new ArrayList<>();

    /** The runs whose request IDs were known at a restart or at a reuse of the workflow ID. */
    private final Set<Integer> remembered = new TreeSet<>();

    private @Nullable String text;

    private State copy() {
      State copy = new State();
      runs.forEach(run -> copy.runs.add(run.copy()));
      copy.receipts.addAll(receipts);
      copy.remembered.addAll(remembered);
      return copy;
    }

    private boolean isFree() {
      return runs.isEmpty() || runs.getLast().deleted;
    }

    private int last() {
      return runs.size() - 1;
    }

    private Set<Integer> window() {
      Set<Integer> window = new TreeSet<>(remembered);
      if (!isFree()) {
        window.add(last());
        window.add(runs.getLast().continues ? last() - 1 : last());
      }
      return window;
    }

    private Run add(int first, String input, List<String> messages) {
      if (!runs.isEmpty()) {
        // Merges the states that differ only in what can no longer be observed.
        runs.getLast().messages = List.of();
      }
      Run run = new Run();
      run.first = first;
      run.original = runs.size();
      run.completionOf = runs.size();
      run.childrenOf = runs.size();
      run.input = input;
      run.messages = messages;
      runs.add(run);
      receipts.replaceAll(each ->
          each.passedTo(
              last(),
              each.run >= first
                  && (each.call instanceof Update || messages.contains(messageOf(each.call)))));
      return run;
    }

    private boolean mustRecognize(Receipt receipt) {
      return window().stream()
          .anyMatch(i -> receipt.run <= i && i <= receipt.certain.run && !runs.get(i).deleted);
    }

    private boolean mayRecognize(Receipt receipt) {
      return window().stream().anyMatch(i -> receipt.run <= i && i <= receipt.possible.run);
    }

    private void accept(String requestId, Call call, String message) {
      if (!requestId.isEmpty()) {
        Holder holder = new Holder(last());
        receipts.addFirst(new Receipt(call, last(), holder, holder));
        receipts.sort(Comparator.comparing(each -> requestIdOf(each.call)));
      }
      if (!message.isEmpty()) {
        runs.getLast().messages = new ArrayList<>(runs.getLast().messages);
        runs.getLast().messages.add(message);
      }
    }

    private int indexOf(long number) {
      return runs.stream().map(run -> run.number).toList().indexOf(number);
    }

    private boolean delete(int index) {
      if (runs.get(index).isOpen()
          || !isFree() && index != last() && runs.getLast().childrenOf == index) {
        return false;
      }
      runs.get(index).deleted = true;
      if (isFree()) {
        receipts.clear();
        remembered.clear();
      }
      return true;
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof State && toString().equals(other.toString());
    }

    @Override
    public int hashCode() {
      return toString().hashCode();
    }

    @Override
    public String toString() {
      if (text == null) {
        text = "\n      " + runs + remembered + receipts;
      }
      return text;
    }
  }

  private final List<String> ledgers;

  /** The result that contains a message, for the messages that were sent only once. */
  private final Map<String, String> ledgerByMessage = new TreeMap<>();

  /**
   * A wrong order of concurrent signals shows only in a much later result, which makes the search
   * exponential. Orders that contradict one of these responses are therefore not tried.
   */
  ClientModel(List<Call> calls, List<String> responses) {
    ledgers =
        responses.stream().filter(each -> each.contains("+")).map(each -> each + "+").toList();
    List<String> messages = calls.stream().map(ClientModel::messageOf).toList();
    for (String message : messages) {
      if (message.startsWith("+") && messages.indexOf(message) == messages.lastIndexOf(message)) {
        ledgers.stream()
            .filter(ledger -> ledger.contains(message + "+"))
            .forEach(ledger -> ledgerByMessage.put(message, ledger));
      }
    }
  }

  private static String messageOf(Call call) {
    return switch (call) {
      case Start start -> start.message;
      case Signal signal -> signal.message;
      default -> "";
    };
  }

  /** The checker tries a call without a response last, even if a result shows its message. */
  private boolean omitsABookedMessage(State state) {
    if (state.isFree()) {
      return false;
    }
    Run run = state.runs.getLast();
    List<String> booked =
        run.messages.stream()
            .takeWhile(each -> !each.equals("end") && !each.equals("fail"))
            .toList();
    String text = " " + run.input + String.join("", booked).replace("continue", "") + "+";
    boolean isComplete = booked.size() < run.messages.size();
    return ledgerByMessage.entrySet().stream()
        .filter(each -> text.contains(each.getKey() + "+") || run.messages.contains(each.getKey()))
        .map(Map.Entry::getValue)
        .anyMatch(ledger -> !(isComplete ? ledger.endsWith(text) : ledger.contains(text)));
  }

  private boolean contradictsALedger(State state) {
    List<String> messages = state.isFree() ? List.of() : state.runs.getLast().messages;
    for (int i = 1; i < messages.size(); i++) {
      for (String ledger : ledgers) {
        int later = ledger.lastIndexOf(messages.get(i) + "+");
        if (later >= 0 && later < ledger.indexOf(messages.get(i - 1) + "+")) {
          return true;
        }
      }
    }
    return false;
  }

  @Override
  public Set<State> initial() {
    return Set.of(new State());
  }

  @Override
  public Optional<Set<State>> step(Set<State> states, Call call, String response) {
    Set<State> next = successors(states, call, response);
    next.removeIf(state -> contradictsALedger(state) || omitsABookedMessage(state));
    return next.isEmpty() ? Optional.empty() : Optional.of(next);
  }

  @Override
  public Set<State> stepUnknown(Set<State> states, Call call) {
    return successors(states, call, null);
  }

  private static Set<State> successors(Set<State> states, Call call, @Nullable String response) {
    Set<State> next = new HashSet<>();
    for (State state : states) {
      List<Receipt> receipts =
          state.receipts.stream()
              .filter(each -> requestIdOf(each.call).equals(requestIdOf(call)))
              .filter(state::mayRecognize)
              .toList();
      List<Receipt> obstacles =
          receipts.stream()
              .filter(each -> !isFreedByReuse(state, call, each, each.certain))
              .toList();
      if (obstacles.stream().noneMatch(state::mustRecognize)) {
        new Step(state, response, next).execute(call);
      }
      if (receipts.stream().allMatch(each -> isFreedByReuse(state, call, each, each.possible))) {
        continue;
      }
      // The newest request that is still known decides the response.
      for (Receipt receipt : receipts) {
        new Step(state, response, next).repeat(call, receipt);
        if (state.mustRecognize(receipt)) {
          break;
        }
      }
    }
    return next;
  }

  private static boolean isFreedByReuse(State state, Call call, Receipt receipt, Holder holder) {
    return (call instanceof Signal || call instanceof Update || call instanceof Stop)
        && !call.equals(receipt.call)
        && receipt.run < state.runs.getLast().first
        && holder.run < state.last();
  }

  static String requestIdOf(Call call) {
    return switch (call) {
      case Start start -> start.requestId;
      case Signal signal -> signal.requestId;
      case Update update -> update.requestId;
      case Stop stop -> stop.requestId;
      case Restart restart -> restart.requestId;
      case Complete complete -> "completion " + complete.run;
      case Delete _, Await _, Pause _ -> "";
    };
  }

  /** Adds a state, and all states that retention and the workflow's code can reach from it. */
  private static void addWithProgress(State state, Set<State> states) {
    if (!states.add(state)) {
      return;
    }
    for (int i = 0; i < state.last(); i++) {
      if (state.runs.get(i).overdue && !state.runs.get(i).deleted) {
        State expired = state.copy();
        if (expired.delete(i)) {
          addWithProgress(expired, states);
        }
      }
    }
    if (state.isFree() || !state.runs.getLast().isOpen()) {
      return;
    }
    if (state.runs.getLast().cancelled) {
      State cancelled = state.copy();
      cancelled.runs.getLast().status = "CANCELLED";
      states.add(cancelled);
    }
    State next = state.copy();
    Run run = next.runs.getLast();
    List<String> booked =
        run.messages.stream().takeWhile(Predicate.not(LAST_MESSAGES::contains)).toList();
    if (booked.size() == run.messages.size()) {
      return;
    }
    String ledger = run.input + String.join("", booked);
    switch (run.messages.get(booked.size())) {
      case "end" -> run.status = "COMPLETED " + ledger;
      case "fail" -> run.status = "FAILED " + ledger;
      default -> {
        run.status = CONTINUED;
        next.remembered.removeIf(each -> run.first <= each && each < run.original);
        Run continuation =
            next.add(run.first, ledger, run.messages.stream().skip(booked.size() + 1L).toList());
        continuation.continues = true;
        continuation.cancelled = run.cancelled;
      }
    }
    addWithProgress(next, states);
  }

  /** Applies one call to one state, and collects the results that match the response. */
  private static final class Step {
    private final State state;
    private final @Nullable String response;
    private final Set<State> results;

    Step(State before, @Nullable String response, Set<State> results) {
      state = before.copy();
      this.response = response;
      this.results = results;
    }

    private void allow(String... responses) {
      if (response == null || List.of(responses).contains(response)) {
        addWithProgress(state.copy(), results);
      }
    }

    private void allowStarted(int index) {
      State next = state.copy();
      Run run = next.runs.get(index);
      if (response != null && response.startsWith("run ") && run.number == 0) {
        long number = Long.parseLong(response.substring("run ".length()));
        run.number = next.indexOf(number) < 0 ? number : 0;
      }
      if (response == null || response.equals("run " + run.number)) {
        addWithProgress(next, results);
      }
    }

    /** An accepted update fails if its run ends first. */
    private void allowAnswer(Update update, Run run) {
      allow(state.runs.get(run.first).input + update.value, "RUN_ENDED");
    }

    void repeat(Call call, Receipt receipt) {
      Run receiver = state.runs.get(receipt.run);
      if (call instanceof Complete && receiver.status.equals("continued")) {
        // A token ends with its run, also for a second response.
        allow("RUN_ENDED");
      }
      if (call instanceof Start && call.equals(receipt.call)) {
        for (int i = receipt.run; i <= state.last(); i++) {
          if (state.runs.get(i).first == receiver.first) {
            allowStarted(i);
          }
        }
      } else if (!call.equals(receipt.call)) {
        allow("ID_IN_USE");
      } else if (call instanceof Update update) {
        allowAnswer(update, receiver);
      } else {
        allow(OK);
      }
    }

    void execute(Call call) {
      switch (call) {
        case Start start -> start(start);
        case Delete delete -> {
          int index = state.indexOf(delete.run);
          allow(index < 0 || state.delete(index) ? OK : "BAD_REQUEST");
        }
        case Pause pause -> {
          if (pause.exceedsRetention) {
            state.receipts.replaceAll(Receipt::aged);
          }
          for (int i = state.last(); i >= 0 && pause.exceedsRetention; i--) {
            state.runs.get(i).overdue = !state.delete(i) && !state.runs.get(i).isOpen();
          }
          allow(OK);
        }
        case Await await when await.run != 0 -> awaitStarted(state.indexOf(await.run));
        default -> {
          if (state.isFree()) {
            allow("UNKNOWN_WORKFLOW");
          } else {
            sendTo(state.runs.getLast(), call);
          }
        }
      }
    }

    private void start(Start start) {
      Run latest = state.isFree() ? null : state.runs.getLast();
      if (latest == null
          || !latest.isOpen()
              && switch (start.reuse) {
                case NEVER -> false;
                case IF_FAILED -> !latest.status.startsWith("COMPLETED");
                case IF_ENDED -> true;
              }) {
        allow("OVERLOADED");
        state.remembered.addAll(state.window());
        latest = state.add(state.runs.size(), start.input, List.of());
      }
      if (!state.runs.get(latest.first).input.equals(start.input)) {
        allow("ID_IN_USE");
      } else if (latest.isOpen()) {
        state.accept(start.requestId, start, start.message);
        allowStarted(state.last());
      } else if (start.message.isEmpty()) {
        allowStarted(state.last());
      } else {
        allow("RUN_ENDED");
      }
    }

    private void sendTo(Run latest, Call call) {
      if (call instanceof Await) {
        allow(latest.status);
      } else if (call instanceof Restart restart) {
        restart(latest, restart);
      } else if (!latest.isOpen()
          || call instanceof Complete complete
              && latest.completionOf != state.indexOf(complete.run)) {
        allow("RUN_ENDED");
      } else {
        state.accept(requestIdOf(call), call, call instanceof Signal signal ? signal.message : "");
        if (call instanceof Stop stop) {
          latest.cancelled |= !stop.terminate;
          latest.status = stop.terminate ? "TERMINATED" : OPEN;
        }
        if (call instanceof Update update) {
          allowAnswer(update, latest);
        } else {
          allow(OK);
        }
      }
    }

    /** Every message is either kept or delivered again, so the position does not affect them. */
    private void restart(Run source, Restart restart) {
      // The position may not exist, or the run may change while the restart is prepared.
      allow("BAD_REQUEST", "RUN_ENDED");
      source.status = source.isOpen() ? CONTINUED : source.status;
      state.remembered.addAll(state.window());
      Run run = state.add(source.first, source.input, source.messages);
      run.original = source.original;
      run.childrenOf = source.childrenOf;
      if (restart.position > 0) {
        run.completionOf = source.completionOf;
        run.cancelled = source.cancelled;
      }
      state.accept(restart.requestId, restart, "");
      allow(OK);
    }

    /** This needs no leader, so the node may have missed a restart or a deletion. */
    private void awaitStarted(int index) {
      if (index < 0) {
        return;
      }
      int first = state.runs.get(index).first;
      List<Run> own = state.runs.stream().skip(index).filter(run -> run.first == first).toList();
      own.forEach(run -> allow(run.status));
      if (state.isFree() || own.getLast().deleted) {
        allow("UNKNOWN_WORKFLOW");
      }
    }
  }
}
