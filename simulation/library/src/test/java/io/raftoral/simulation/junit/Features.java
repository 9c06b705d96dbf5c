package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.ReplicatedList;
import io.raftoral.workflow.ReplicatedMap;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * A small workflow for each feature of the engine, for {@link EveryFeatureTest}. The strings after
 * each workflow's code are its expected result, followed by the names of its expected side effects.
 */
final class Features {
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration HOUR = Duration.ofHours(1);

  private final Ledger ledger;

  /** Depending on its input, completes, fails, or sleeps for an hour and cleans up if cancelled. */
  private final WorkflowType<String, String> child =
      WorkflowType.of(
          "child",
          1,
          String.class,
          String.class,
          (context, task) -> {
            if (task.equals("fail")) {
              throw new IllegalStateException("the child fails");
            }
            if (task.equals("wait")) {
              try {
                context.sleep(HOUR);
              } catch (WorkflowCancelledException cancelled) {
                context.shielded(() -> runEffect(context, "tidy"));
                throw cancelled;
              }
            }
            return runEffect(context, "child");
          });

  /** Returns the headers that the run and its effects see. */
  private final WorkflowType<String, String> headerReporter =
      WorkflowType.of(
          "heir",
          1,
          String.class,
          String.class,
          (context, none) ->
              context.headers()
                  + " "
                  + context
                      .<String>sideEffect("look", String.class, effect -> "" + effect.headers())
                      .withTimeout(Duration.ofHours(1))
                      .call());

  Features(Ledger ledger) {
    this.ledger = ledger;
  }

  /** Returns the child workflow types that the features need. */
  List<WorkflowType<?, ?>> children() {
    return List.of(child, headerReporter);
  }

  List<Feature> all() {
    return Stream.of(
            state(), effects(), time(), messages(), branches(), childWorkflows(), lifecycle())
        .flatMap(List::stream)
        .toList();
  }

  /** An effect that cannot fail; returns its name. */
  private String runEffect(WorkflowContext context, String name) {
    return context
        .<String>sideEffect(
            name,
            String.class,
            effect -> {
              ledger.write(effect);
              return name;
            })
        .withTimeout(Duration.ofHours(1))
        .call();
  }

  private List<Feature> state() {
    return List.of(
        Feature.of(
                "variables",
                (context, none) -> {
                  ReplicatedVar<Integer> sum = context.replicated("sum", Integer.class, 1);
                  for (int i = 0; i < 3; i++) {
                    sum.update(before -> before * 3);
                  }
                  runEffect(context, "show");
                  sum.set(sum.get() + 1);
                  return "sum " + sum.get();
                },
                "sum 28",
                "show")
            .withFinalCheck(cluster ->
                assertThat(cluster.client().handle(Feature.ID).query("sum", Integer.class))
                    .isEqualTo(28)),
        Feature.of(
            "lists and maps",
            (context, none) -> {
              ReplicatedList<String> items = new ReplicatedList<>("items");
              ReplicatedMap<String, Integer> stock = new ReplicatedMap<>("stock");
              items.add("a");
              stock.put("a", 1);
              runEffect(context, "count");
              items.addAll(List.of("b", "c"));
              stock.put("a", 2);
              items.removeFirst();
              return items + " " + stock;
            },
            "[b, c] {a=2}",
            "count"),
        Feature.of(
            "recorded values",
            (context, none) -> {
              UUID id = context.randomUuid();
              int drawn = context.random().nextInt(1_000);
              Instant before = context.now();
              int computed = context.compute("size", Integer.class, () -> 7);
              ReplicatedVar<String> seen = context.replicated("seen", String.class, "");
              seen.set(id + " " + drawn + " " + before);
              context.commit();
              runEffect(context, "use");
              boolean same =
                  seen.get().equals(id + " " + drawn + " " + before)
                      && !context.now().isBefore(before);
              return same + " " + computed;
            },
            "true 7",
            "use"),
        Feature.of(
            "versions",
            (context, none) -> {
              boolean changed = context.changed("fraud-check");
              runEffect(context, "check");
              return changed + " " + context.version("fee", 3) + context.version("fee", 3);
            },
            "true 33",
            "check"));
  }

  private List<Feature> effects() {
    return List.of(
        Feature.of(
            "at least once",
            (context, none) -> runEffect(context, "a") + runEffect(context, "b"),
            "ab",
            "a",
            "b"),
        Feature.of(
                "at most once",
                (context, none) -> {
                  for (int i = 0; i < 2; i++) {
                    try {
                      context
                          .<Integer>sideEffect(
                              "post",
                              Integer.class,
                              effect -> {
                                ledger.write(effect);
                                return 1;
                              })
                          .withTimeout(Duration.ofHours(1))
                          .withDelivery(Delivery.AT_MOST_ONCE)
                          .call();
                    } catch (OutcomeUnknownException unknown) {
                      // The outcome is unknown, and the effect is not repeated.
                    }
                  }
                  return "posted";
                },
                "posted",
                "post",
                "post")
            .atMostOnce(),
        Feature.of(
                "verified",
                (context, none) ->
                    context
                        .<String>sideEffect(
                            "pay",
                            String.class,
                            effect -> {
                              ledger.write(effect);
                              return "paid";
                            })
                        .withTimeout(Duration.ofHours(1))
                        .withDelivery(Delivery.AT_MOST_ONCE)
                        .withRetry(RetryPolicy.exponential(3, MINUTE))
                        .withVerify(effect ->
                            ledger.has(effect) ? Verified.happened("paid") : Verified.ruledOut())
                        .call(),
                "paid",
                "pay")
            .atMostOnce()
            .withFinalCheck(cluster -> assertThat(ledger.effects()).containsExactly("pay")),
        Feature.of(
            "retries",
            (context, none) ->
                context
                    .<String>sideEffect(
                        "call",
                        String.class,
                        effect -> {
                          ledger.write(effect);
                          if (effect.attempt() < 3) {
                            throw new IllegalStateException("busy");
                          }
                          return "attempt " + effect.attempt();
                        })
                    .withRetry(RetryPolicy.exponential(5, MINUTE).withJitter(0.5))
                    .withTotalTimeout(HOUR)
                    .call(),
            "attempt 3",
            "call"),
        Feature.of(
            "effects that fail",
            (context, none) -> {
              try {
                return context
                    .<String>sideEffect(
                        "call",
                        String.class,
                        effect -> {
                          ledger.write(effect);
                          throw new IllegalArgumentException("wrong number");
                        })
                    .withTimeout(Duration.ofHours(1))
                    .withRetry(
                        RetryPolicy.exponential(5, MINUTE)
                            .notOn(List.of(IllegalArgumentException.class)))
                    .call();
              } catch (SideEffectFailedException failed) {
                return runEffect(context, "write")
                    + " "
                    + String.valueOf(failed.getMessage()).contains("wrong number");
              }
            },
            "write true",
            "call",
            "write"),
        Feature.of(
            "progress",
            (context, none) ->
                context
                    .<String>sideEffect(
                        "copy",
                        String.class,
                        effect -> {
                          int from = effect.progress().last(Integer.class).orElse(0);
                          for (int part = from + 1; part <= 3; part++) {
                            ledger.write(effect);
                            effect.progress().report(part);
                          }
                          return "copied";
                        })
                    .withHeartbeatTimeout(HOUR)
                    .call(),
            "copied",
            "copy"));
  }

  private List<Feature> time() {
    return List.of(
        Feature.of(
            "timers",
            (context, none) -> {
              Instant before = context.now();
              context.sleep(HOUR);
              runEffect(context, "wake");
              context.sleep(HOUR);
              Duration slept = Duration.between(before, context.now());
              return slept.compareTo(HOUR.multipliedBy(2)) >= 0
                      && slept.compareTo(HOUR.multipliedBy(2).plus(MINUTE)) < 0
                  ? "two hours"
                  : slept.toString();
            },
            "two hours",
            "wake"),
        Feature.of(
            "deadlines",
            (context, none) -> {
              boolean received = context.receive("answer", String.class, HOUR).isPresent();
              boolean held = context.await(() -> false, HOUR);
              return runEffect(context, "remind") + " " + received + held;
            },
            "remind falsefalse",
            "remind"),
        Feature.of(
                "time limit of a run",
                (context, none) -> {
                  runEffect(context, "begin");
                  context.sleep(HOUR);
                  return runEffect(context, "never");
                },
                "the run took longer than it was allowed to",
                "begin")
            .withStatus(RunStatus.TIMED_OUT)
            .with(StartOptions.DEFAULT.withTimeout(MINUTE)));
  }

  private List<Feature> messages() {
    return List.of(
        Feature.of(
                "signals",
                (context, none) -> {
                  context.sleep(MINUTE);
                  String first = context.receive("word", String.class);
                  runEffect(context, "read");
                  String second = context.receive("word", String.class);
                  return first
                      + second
                      + context.poll("word", String.class).orElse("-")
                      + context.poll("word", String.class);
                },
                "abcOptional.empty",
                "read")
            .withRequests(client -> {
              for (String word : List.of("a", "b", "c")) {
                client.signal(Feature.ID, "word", "request " + word, '"' + word + '"');
              }
            }),
        Feature.of(
                "signal handlers",
                (context, none) -> {
                  ReplicatedVar<String> words = context.replicated("words", String.class, "");
                  context.sleep(MINUTE);
                  context.<String>onSignal(
                      "word", String.class, word -> words.update(before -> before + word));
                  context.await(() -> words.get().length() == 2);
                  runEffect(context, "read");
                  return words.get();
                },
                "ab",
                "read")
            .withRequests(client -> {
              client.signal(Feature.ID, "word", "request a", "\"a\"");
              client.signal(Feature.ID, "word", "request b", "\"b\"");
            }),
        Feature.of(
                "updates",
                (context, none) -> {
                  ReplicatedVar<Integer> sum = context.replicated("sum", Integer.class, 0);
                  context.<Integer, Integer>onUpdate(
                      "add",
                      Integer.class,
                      Integer.class,
                      more -> sum.update(before -> before + more));
                  boolean reached = context.await(() -> sum.get() == 5, HOUR);
                  runEffect(context, "show");
                  context.sleep(MINUTE);
                  return reached + " " + sum.get();
                },
                "true 5",
                "show")
            .withRequests(client -> {
              assertThat(client.update(Feature.ID, "add", "request 1", "2")).isEqualTo("2");
              assertThat(client.update(Feature.ID, "add", "request 2", "3")).isEqualTo("5");
            }));
  }

  private List<Feature> branches() {
    return List.of(
        Feature.of(
            "all",
            (context, none) ->
                String.join(
                    "",
                    context.all(
                        List.of("a", "b", "c"),
                        name -> {
                          context.sleep(MINUTE);
                          runEffect(context, "branch");
                          return name;
                        })),
            "abc",
            "branch",
            "branch",
            "branch"),
        Feature.of(
            "any",
            (context, none) ->
                context.<String>any(
                    List.of(
                        () -> {
                          throw new IllegalStateException("the first fails");
                        },
                        () -> {
                          context.sleep(MINUTE);
                          return runEffect(context, "win");
                        },
                        () -> {
                          context.sleep(HOUR);
                          return runEffect(context, "lose");
                        })),
            "win",
            "win"),
        Feature.of(
            "race",
            (context, none) ->
                context.<String>race(
                    List.of(
                        () -> {
                          context.sleep(MINUTE);
                          return "time is up";
                        },
                        () -> {
                          try {
                            return context.receive("answer", String.class);
                          } catch (WorkflowCancelledException lost) {
                            context.shielded(() -> runEffect(context, "tidy"));
                            throw lost;
                          }
                        })),
            "time is up",
            "tidy"));
  }

  private List<Feature> childWorkflows() {
    return List.of(
        Feature.of(
            "children",
            (context, none) -> {
              List<ChildWorkflow<String>> children = new ArrayList<>();
              for (String task : List.of("do", "fail")) {
                children.add(context.startChild(child, context.workflowId() + "-" + task, task));
              }
              String done = children.getFirst().result();
              try {
                return children.getLast().result();
              } catch (WorkflowFailedException failed) {
                return done + " " + String.valueOf(failed.getMessage()).contains("the child fails");
              }
            },
            "child true",
            "child"),
        Feature.of(
                "children that are open",
                (context, none) -> {
                  for (ParentClosePolicy policy : ParentClosePolicy.values()) {
                    context.startChild(child, "w-" + policy, "wait", policy);
                  }
                  context.sleep(MINUTE);
                  return "gone";
                },
                "gone",
                "tidy",
                "child")
            .withFinalCheck(cluster -> {
              cluster.advance(HOUR);
              assertThat(
                      Stream.of(ParentClosePolicy.values())
                          .map(policy -> cluster.describe("w-" + policy).summary().status()))
                  .containsExactly(RunStatus.TERMINATED, RunStatus.CANCELLED, RunStatus.COMPLETED);
            }));
  }

  private List<Feature> lifecycle() {
    return List.of(
        Feature.of(
                "saga",
                (context, none) ->
                    context.saga(saga -> {
                      saga.compensateWith(() -> runEffect(context, "cancel hotel"));
                      runEffect(context, "hotel");
                      saga.compensateWith(() -> runEffect(context, "cancel flight"));
                      runEffect(context, "flight");
                      throw new IllegalStateException("no car");
                    }),
                "no car",
                "hotel",
                "flight",
                "cancel flight",
                "cancel hotel")
            .withStatus(RunStatus.FAILED),
        Feature.of(
                "cancellation",
                (context, none) ->
                    context.saga(saga -> {
                      saga.compensateWith(() -> runEffect(context, "undo"));
                      context.sleep(HOUR);
                      return runEffect(context, "never");
                    }),
                "no longer needed",
                "undo")
            .withStatus(RunStatus.CANCELLED)
            .withRequests(client -> client.cancel(Feature.ID, "no longer needed")),
        Feature.of(
                "headers",
                (context, round) -> {
                  runEffect(context, context.headers() + round);
                  return round.isEmpty()
                      ? context.continueAsNew("2")
                      : context.startChild(headerReporter, "heir", "").result();
                },
                "{tenant=blue} {tenant=blue}",
                "{tenant=blue}",
                "{tenant=blue}2")
            .with(StartOptions.DEFAULT.withHeader("tenant", "blue"))
            .withFinalCheck(cluster ->
                assertThat(cluster.describe("heir").headers()).containsEntry("tenant", "blue")),
        Feature.of(
            "continue as new",
            (context, round) -> {
              runEffect(context, "round");
              context.sleep(HOUR);
              return round.length() == 2 ? "round " + round : context.continueAsNew(round + "i");
            },
            "round ii",
            "round",
            "round",
            "round"),
        Feature.of(
                "schedules",
                (context, none) -> {
                  context.sleep(HOUR.multipliedBy(2).plus(MINUTE));
                  return "two hours";
                },
                "two hours",
                "child",
                "child")
            .withRequests(client ->
                client
                    .schedules()
                    .create(
                        "hourly",
                        ScheduleTiming.every(HOUR),
                        child,
                        "do",
                        ScheduleOptions.DEFAULT.withOverlap(OverlapPolicy.ALLOW))));
  }
}
