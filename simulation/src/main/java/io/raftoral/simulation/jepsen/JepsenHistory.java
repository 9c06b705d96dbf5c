package io.raftoral.simulation.jepsen;

import io.raftoral.simulation.jepsen.JepsenHistory.CasRegister.Call;
import io.raftoral.simulation.jepsen.JepsenHistory.CasRegister.Kind;
import io.raftoral.simulation.linearizability.Model;
import io.raftoral.simulation.linearizability.Model.Operation;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A register's history as Jepsen prints it: EDN maps with {@code :process :type :f :value}, one
 * after the other or in one vector, or the lines of its log, {@code INFO jepsen.util - 4 :invoke
 * :cas [3 0]}.
 *
 * <ul>
 *   <li>{@code :ok} happened; {@code :info} and calls without a response may happen at any time
 *       after they began, or never. Reads without a response are left out.
 *   <li>{@code :fail} did not happen and is left out, except for a compare-and-set whose {@code
 *       :error} is absent or {@code :did-not-succeed}, which means that its comparison failed.
 *   <li>Values of {@code jepsen.independent} are pairs of key and value: each key is a register of
 *       its own. A value that is itself a pair of version and value, as in the tests of etcd,
 *       counts without its version.
 *   <li>Processes that are not numbers (the nemesis) and functions other than read, write and cas
 *       are left out.
 *   <li>The order of events in the file is the order of time.
 * </ul>
 */
public final class JepsenHistory {
  /** More events than this are refused: the search would not end. */
  public static final int MAX_EVENTS = 5_000_000;

  /** The synthetic time between events, chosen so that reports show event N at N ms. */
  private static final long EVENT_NANOS = 1_000_000;

  private static final Pattern LOG_LINE =
      Pattern.compile("^.*?\\s-\\s+(\\S+)\\s+(:invoke|:ok|:fail|:info)\\s+(:\\S+)\\s+(.*)$");

  private static final String NOT_EQUAL = ":did-not-succeed";

  private record Event(
      int process, String type, Kind kind, @Nullable Object value, @Nullable Object error) {
    /** Whether this is the response of a compare-and-set whose comparison failed. */
    boolean differs() {
      // Log lines have the error instead of the value.
      boolean hasReason =
          value instanceof Edn.Name || error != null && !error.toString().equals(NOT_EQUAL);
      return type.equals(":fail") && kind == Kind.CAS && !hasReason;
    }
  }

  private JepsenHistory() {}

  /**
   * The operations of a history.
   *
   * @throws IllegalArgumentException if the text is not a history
   */
  public static List<Operation<Call, String>> read(String text) {
    List<Event> events = events(text);
    if (events.isEmpty()) {
      throw new IllegalArgumentException(
          "no operations found: expected EDN maps with :process, or log lines");
    }
    boolean keyed =
        events.stream().anyMatch(event -> event.kind() != Kind.CAS && isPair(event.value()));
    boolean versioned =
        keyed
            && events.stream()
                .filter(event -> event.kind() == Kind.WRITE)
                .allMatch(event -> isPair(second(event.value())));
    List<Operation<Call, String>> operations = new ArrayList<>();
    Map<Integer, Integer> openCalls = new LinkedHashMap<>();
    for (int time = 0; time < events.size(); time++) {
      Event event = events.get(time);
      Integer invocationIndex =
          event.type().equals(":invoke")
              ? openCalls.put(event.process(), time)
              : openCalls.remove(event.process());
      if (event.type().equals(":invoke")) {
        if (invocationIndex != null) {
          throw new IllegalArgumentException(
              "process "
                  + event.process()
                  + " calls again while its call "
                  + invocationIndex
                  + " is open");
        }
        continue;
      }
      if (invocationIndex == null) {
        throw new IllegalArgumentException(
            "process " + event.process() + " answers a call that it has not made, event " + time);
      }
      Event call = events.get(invocationIndex);
      if (event.type().equals(":info")) {
        addPending(operations, call, invocationIndex, keyed, versioned);
      } else if (event.type().equals(":ok") || event.differs()) {
        String output = event.differs() ? CasRegister.DIFFERS : CasRegister.DONE;
        if (call.kind() == Kind.READ) {
          output = edn(unwrapValue(event.value(), keyed, versioned));
        }
        operations.add(
            new Operation<>(
                call.process(),
                call(call, keyed, versioned),
                output,
                invocationIndex * EVENT_NANOS,
                time * EVENT_NANOS));
      }
    }
    openCalls
        .values()
        .forEach(invocationIndex ->
            addPending(operations, events.get(invocationIndex), invocationIndex, keyed, versioned));
    return operations;
  }

  private static void addPending(
      List<Operation<Call, String>> operations,
      Event call,
      int invocationIndex,
      boolean keyed,
      boolean versioned) {
    if (call.kind() != Kind.READ) {
      operations.add(
          new Operation<>(
              call.process(),
              call(call, keyed, versioned),
              null,
              invocationIndex * EVENT_NANOS,
              0));
    }
  }

  private static List<Event> events(String text) {
    List<Event> events = new ArrayList<>();
    if (text.lines()
        .anyMatch(line -> LOG_LINE.matcher(line).matches() && !line.contains(":process"))) {
      text.lines()
          .map(LOG_LINE::matcher)
          .filter(Matcher::matches)
          .forEach(line -> {
            List<@Nullable Object> value = Edn.read(line.group(4));
            List<@Nullable Object> process = Edn.read(line.group(1));
            add(
                events,
                process.getFirst(),
                line.group(2),
                line.group(3),
                value.isEmpty() ? null : value.getFirst(),
                null);
          });
    } else {
      flatten(Edn.read(text), events);
    }
    return events;
  }

  private static void flatten(List<?> values, List<Event> events) {
    for (Object value : values) {
      if (value instanceof Map<?, ?> map) {
        add(
            events,
            map.get(":process"),
            String.valueOf(map.get(":type")),
            String.valueOf(map.get(":f")),
            map.get(":value"),
            map.get(":error"));
      } else if (value instanceof List<?> list) {
        flatten(list, events);
      }
    }
  }

  private static void add(
      List<Event> events,
      @Nullable Object process,
      String type,
      String function,
      @Nullable Object value,
      @Nullable Object error) {
    Kind kind =
        switch (function) {
          case ":read", ":r" -> Kind.READ;
          case ":write", ":w" -> Kind.WRITE;
          case ":cas" -> Kind.CAS;
          default -> null;
        };
    if (kind == null || !(process instanceof Long number)) {
      return;
    }
    if (events.size() == MAX_EVENTS) {
      throw new IllegalArgumentException("it has more than " + MAX_EVENTS + " events");
    }
    switch (type) {
      case ":invoke", ":ok", ":fail", ":info" ->
          events.add(new Event(Math.toIntExact(number), type, kind, value, error));
      default ->
          throw new IllegalArgumentException(
              "an operation's type is :invoke, :ok, :fail or :info, but is " + type);
    }
  }

  private static Call call(Event event, boolean keyed, boolean versioned) {
    String key =
        keyed ? String.valueOf(((List<?>) Objects.requireNonNull(event.value())).getFirst()) : "";
    Object value = unwrapValue(event.value(), keyed, versioned);
    return switch (event.kind()) {
      case READ -> new Call(key, Kind.READ, "", "");
      case WRITE -> new Call(key, Kind.WRITE, "", edn(value));
      case CAS -> {
        if (!(value instanceof List<?> pair) || pair.size() != 2) {
          throw new IllegalArgumentException(
              "the value of :cas is a pair of old and new, but is " + value);
        }
        yield new Call(key, Kind.CAS, edn(pair.getFirst()), edn(pair.getLast()));
      }
    };
  }

  /** A value without key and version. */
  private static @Nullable Object unwrapValue(
      @Nullable Object value, boolean keyed, boolean versioned) {
    Object inner = keyed ? second(value) : value;
    return versioned && isPair(inner) ? second(inner) : inner;
  }

  private static String edn(@Nullable Object value) {
    return value == null ? "nil" : value.toString();
  }

  private static boolean isPair(@Nullable Object value) {
    return value instanceof List<?> list && list.size() == 2;
  }

  private static @Nullable Object second(@Nullable Object pair) {
    return isPair(pair) ? ((List<?>) Objects.requireNonNull(pair)).getLast() : null;
  }

  /**
   * Registers that hold any value, written as EDN: read, write and compare-and-set. A register that
   * was never written holds {@code nil}, unless the history says that it begins with something
   * else.
   */
  public static final class CasRegister implements Model<String, CasRegister.Call, String> {
    /** The output of a successful write or compare-and-set. */
    public static final String DONE = "ok";

    /** The output of a compare-and-set whose comparison failed. */
    public static final String DIFFERS = "differs";

    private final String initial;

    /** Registers that begin with {@code initial}. */
    public CasRegister(String initial) {
      this.initial = initial;
    }

    public enum Kind {
      READ,
      WRITE,
      CAS
    }

    /**
     * A call.
     *
     * @param key of which register
     * @param expected what a compare-and-set compares with, else empty
     * @param value what is to be written, empty for a read
     */
    public record Call(String key, Kind kind, String expected, String value) {}

    @Override
    public String initial() {
      return initial;
    }

    @Override
    public Optional<String> step(String state, Call input, String output) {
      return switch (input.kind()) {
        case READ -> state.equals(output) ? Optional.of(state) : Optional.empty();
        case WRITE -> Optional.of(input.value());
        case CAS -> {
          boolean equal = state.equals(input.expected());
          if (output.equals(DIFFERS)) {
            yield equal ? Optional.empty() : Optional.of(state);
          }
          yield equal ? Optional.of(input.value()) : Optional.empty();
        }
      };
    }

    @Override
    public String stepUnknown(String state, Call input) {
      return switch (input.kind()) {
        case READ -> state;
        case WRITE -> input.value();
        case CAS -> state.equals(input.expected()) ? input.value() : state;
      };
    }

    @Override
    public Object part(Call input) {
      return input.key().isEmpty() ? "the register" : "register " + input.key();
    }

    @Override
    public String describe(Call input, @Nullable String output) {
      String answer = output == null ? "?" : output;
      return switch (input.kind()) {
        case READ -> "read -> " + answer;
        case WRITE -> "write " + input.value() + " -> " + answer;
        case CAS -> "cas " + input.expected() + " to " + input.value() + " -> " + answer;
      };
    }
  }
}
