package io.raftoral.simulation.laws;

import io.raftoral.simulation.junit.SimulatedCall;
import io.raftoral.simulation.laws.Failures.Declined;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * The remote service of payment programs. It stores the response to each key for a day, including a
 * decline, and repeats it even after a refund. It accepts a charge that its refund has overtaken,
 * unless the step declares that it does not.
 */
public final class Bank {
  public static final TaskType<String, String> CHARGE =
      TaskType.of("chargeOnWorker", String.class, String.class)
          .withRetry(
              RetryPolicy.exponential(PaymentSource.CHARGE_ATTEMPTS, Duration.ofSeconds(10))
                  .withMaxBackoff(Duration.ofMinutes(20))
                  .withJitter(0.2)
                  .notOn(List.of(Declined.class)));

  public static final TaskType<String, String> REFUND =
      TaskType.of("refundOnWorker", String.class, String.class)
          .withRetry(
              RetryPolicy.exponential(PaymentSource.REFUND_ATTEMPTS, Duration.ofMinutes(45))
                  .withJitter(0.1));

  private static final long KEY_RETENTION_MS = Duration.ofDays(1).toMillis();

  /** Ends an execution in which a bug retries without a backoff. */
  private static final int MAX_FAULTY_CALLS = 100;

  enum Endpoint {
    CHARGE,
    REFUND,
    MAIL
  }

  enum Fault {
    NONE(10),
    SLOW(1_500),
    /** Processes the request after its caller has timed out. */
    LATE(PaymentSource.TIMEOUT_MS + 2_000),
    LOST_REPLY(10),
    DOWN(10),
    DECLINE(10),
    /** Unlike {@link #DOWN}, its exception shows that no request was sent. */
    UNREACHABLE(10);

    final long latencyMs;

    Fault(long latencyMs) {
      this.latencyMs = latencyMs;
    }
  }

  /** A fault that begins with an endpoint's {@code firstCall}, counted from 0. */
  record Incident(Endpoint endpoint, int firstCall, Fault fault, Duration length) {}

  /** A refused connection. */
  public static final class Down extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public Down(String message) {
      super(message);
    }
  }

  enum Result {
    IN_FLIGHT,
    REFUSED,
    DECLINED,
    DEDUPLICATED,
    FENCED,
    PROCESSED
  }

  /** One request. */
  static final class Call {
    final Endpoint endpoint;
    final String item;
    final EffectContext effect;
    final String key;
    final Fault fault;
    final long sentMs;
    Result result = Result.IN_FLIGHT;
    boolean callerDied;
    boolean overtaken;
    boolean keyExpired;

    Call(Endpoint endpoint, String item, EffectContext effect, Fault fault, long sentMs) {
      this.endpoint = endpoint;
      this.item = item;
      this.effect = effect;
      key = effect.operationKey();
      this.fault = fault;
      this.sentMs = sentMs;
    }

    long dueMs() {
      return sentMs + fault.latencyMs;
    }

    @Override
    public String toString() {
      return "%d ms: %s %s, attempt %d, key %s, fault %s: %s%s"
          .formatted(
              sentMs,
              endpoint,
              item,
              effect.attempt(),
              key,
              fault,
              result,
              overtaken ? " after its refund" : "");
    }
  }

  final List<Call> calls = new ArrayList<>();

  /** The number of charges of each item since its last refund. */
  final Map<String, Integer> balances = new TreeMap<>();

  private final Map<String, Call> responses = new HashMap<>();
  private final Set<String> refunded = new HashSet<>();
  private List<Incident> incidents = List.of();
  private LongSupplier clockMs = () -> 0;

  void reset(List<Incident> newIncidents, LongSupplier newClockMs) {
    calls.clear();
    balances.clear();
    responses.clear();
    refunded.clear();
    incidents = newIncidents;
    clockMs = newClockMs;
  }

  void onCrash(boolean onlyWorkers) {
    calls.stream()
        .filter(call -> !onlyWorkers || call.effect.effect().endsWith("OnWorker"))
        .forEach(call -> call.callerDied |= call.result == Result.IN_FLIGHT);
  }

  public String charge(String item, EffectContext effect) {
    return send(Endpoint.CHARGE, item, effect, call -> book(call, call.key));
  }

  public String chargeWithoutKey(String item, EffectContext effect) {
    return send(Endpoint.CHARGE, item, effect, call -> book(call, "call" + calls.indexOf(call)));
  }

  public String refund(String item, EffectContext effect) {
    return send(
        Endpoint.REFUND,
        item,
        effect,
        _ -> {
          balances.put(item, 0);
          calls(Endpoint.CHARGE, item)
              .forEach(call -> call.overtaken |= call.result == Result.IN_FLIGHT);
        });
  }

  /** Returns the task that calls {@link #pay} under its own name. */
  public static TaskType<Boolean, String> payment(String name) {
    return TaskType.of(name, Boolean.class, String.class).withRetry(CHARGE.retry().orElseThrow());
  }

  /** Charges for the item that has the step's name, and rejects only what the step declares. */
  public String pay(boolean rejectsLateRequests, EffectContext effect) {
    return send(
        Endpoint.CHARGE,
        effect.effect(),
        effect,
        call -> {
          if (rejectsLateRequests && refunded.contains(call.item)) {
            call.result = Result.FENCED;
            throw new Declined(call.item);
          }
          book(call, call.key);
        });
  }

  public String refundAll(List<String> items, EffectContext effect) {
    return send(
        Endpoint.REFUND,
        effect.effect(),
        effect,
        _ -> {
          refunded.addAll(items);
          balances.keySet().removeAll(items);
        });
  }

  /** Changes nothing, and suffers the faults of charges. */
  public String quote(EffectContext effect) {
    return send(Endpoint.CHARGE, effect.effect(), effect, _ -> {});
  }

  public String mail(EffectContext effect) {
    return send(Endpoint.MAIL, "", effect, _ -> {});
  }

  List<Call> calls(Endpoint endpoint, String item) {
    return calls.stream()
        .filter(call -> call.endpoint == endpoint && call.item.equals(item))
        .toList();
  }

  private void book(Call call, String key) {
    Call first = responses.get(key);
    call.keyExpired = first != null && call.sentMs - first.sentMs > KEY_RETENTION_MS;
    if (first != null && !call.keyExpired) {
      call.result = first.result == Result.DECLINED ? Result.DECLINED : Result.DEDUPLICATED;
    } else {
      responses.put(key, call);
      if (call.fault == Fault.DECLINE) {
        call.result = Result.DECLINED;
      } else {
        balances.merge(call.item, 1, Integer::sum);
      }
    }
    if (call.result == Result.DECLINED) {
      throw new Declined(call.item);
    }
  }

  private String send(Endpoint endpoint, String item, EffectContext effect, Consumer<Call> work) {
    Call call = new Call(endpoint, item, effect, currentFault(endpoint), clockMs.getAsLong());
    calls.add(call);
    SimulatedCall remote = SimulatedCall.taking(Duration.ofMillis(call.fault.latencyMs));
    return (call.fault == Fault.LOST_REPLY ? remote.withLostReply() : remote)
        .call(() -> {
          if (call.fault == Fault.DOWN) {
            call.result = Result.REFUSED;
            throw new Down("the bank is down");
          }
          if (call.fault == Fault.UNREACHABLE) {
            call.result = Result.REFUSED;
            throw new UncheckedIOException(new ConnectException("Connection refused"));
          }
          call.result = Result.PROCESSED;
          work.accept(call);
          return item;
        });
  }

  private Fault currentFault(Endpoint endpoint) {
    List<Call> earlier = calls.stream().filter(call -> call.endpoint == endpoint).toList();
    for (Incident incident : incidents) {
      int first = incident.firstCall;
      if (earlier.size() < MAX_FAULTY_CALLS
          && incident.endpoint == endpoint
          && first <= earlier.size()
          && (first == earlier.size()
              || clockMs.getAsLong() < earlier.get(first).sentMs + incident.length.toMillis())) {
        return incident.fault;
      }
    }
    return Fault.NONE;
  }
}
