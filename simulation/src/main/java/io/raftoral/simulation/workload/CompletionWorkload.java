package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.workload.RandomWorkflows.WorkloadContext;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.workflow.Completion;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.wire.CompletionResponse;
import io.raftoral.workflow.internal.wire.CompletionToken;
import io.raftoral.workflow.internal.wire.Request;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tests {@link Completion}s. A workflow opens several with the same name, and an external system
 * responds early, late and repeatedly. Each response contains its completion's token, so the
 * workflow fails if it receives the response to another completion. The last wait has no timeout,
 * so a lost response keeps the workflow open.
 */
final class CompletionWorkload {
  /** The prefix of this workflow's input. The number of continuations follows. */
  static final String PROGRAM = "?";

  private static final String ID = "completions";
  private static final String TOKEN = "token";
  private static final int ROUNDS = 3;
  private static final double POLL_NANOS = 200_000_000;
  private static final double RESPONSE_NANOS = 500_000_000;

  private final World world;
  private final WorkflowCluster cluster;
  private final SimRandom random;
  private final IntSupplier version;
  private boolean finished;

  CompletionWorkload(WorkloadContext shared, IntSupplier version) {
    world = shared.world();
    cluster = shared.cluster();
    random = world.random("completions");
    this.version = version;
    poll();
  }

  /** The workflow code. */
  static Long run(WorkflowContext context, String program) {
    int continuations = Integer.parseInt(program.substring(PROGRAM.length()));
    ReplicatedVar<String> published = context.replicated(TOKEN, String.class, "");
    for (int round = 1; round <= ROUNDS; round++) {
      Completion<String> completion = context.completion("scan", String.class);
      published.set(completion.token());
      if (round % 2 == 0) {
        context.sleep(Program.WAIT_TIMEOUT);
      }
      boolean last = round == ROUNDS && continuations == 0;
      Optional<String> result =
          last ? Optional.of(completion.await()) : completion.await(Program.WAIT_TIMEOUT);
      if (result.isPresent() && !result.get().equals(completion.token())) {
        throw new IllegalStateException(
            "round " + round + " received the response to another completion");
      }
    }
    return continuations == 0
        ? Long.valueOf(0)
        : context.<Long>continueAsNew(PROGRAM + (continuations - 1));
  }

  /** Describes the unfinished work, or returns null. */
  @Nullable String waitsFor() {
    return finished ? null : "workflow " + ID + " has not finished";
  }

  private void poll() {
    world.later(
        random.exponential(POLL_NANOS),
        () -> {
          if (!finished) {
            onAnyNode(this::inspect);
            poll();
          }
        });
  }

  private void inspect(WorkflowEngine engine) {
    RunDescription run = engine.views().describe(ID);
    if (run == null) {
      byte[] input = bytes("\"" + PROGRAM + "1\"");
      var _ =
          engine.requests().execute(new Request.Start(Program.TYPE, version.getAsInt(), ID, input));
    } else if (run.summary().status().ended()) {
      finished = true;
      if (run.summary().status() != RunStatus.COMPLETED) {
        cluster.violated(
            Invariant.I9_JOURNAL,
            0,
            "each completion to receive only its own response",
            "" + run.failureMessage());
      }
    } else {
      String json = run.variables().getOrDefault(TOKEN, "\"\"");
      if (json.length() > 2) {
        world.later(random.exponential(RESPONSE_NANOS), () -> respond(json));
      }
    }
  }

  private void respond(String tokenJson) {
    CompletionToken token = CompletionToken.parse(tokenJson.substring(1, tokenJson.length() - 1));
    byte[] response = bytes(CompletionResponse.ofResult(tokenJson));
    onAnyNode(engine -> {
      var _ =
          engine
              .requests()
              .execute(
                  new Request.Signal(
                      ID,
                      token.requestId(),
                      token.signal(),
                      response,
                      false,
                      Request.Command.ANY_RUN,
                      false,
                      ""));
    });
  }

  private void onAnyNode(Consumer<WorkflowEngine> action) {
    cluster.onAnyNode(random, action);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
