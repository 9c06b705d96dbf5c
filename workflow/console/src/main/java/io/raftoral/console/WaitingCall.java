package io.raftoral.console;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.internal.client.RunTargets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A call of a step that an operator can complete.
 *
 * @param call identifies the call through all its attempts
 * @param at the branch's latest attempt, by which a completion names the call
 */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
record WaitingCall(
    String step, String call, String at, String key, String input, String resultType) {
  private static final int MAX_CALLS = 100;
  private static final int INPUT_CHARS = 200;

  record All(List<WaitingCall> calls) {}

  private record Attempt(long position, String key, String input) {}

  /**
   * Lists a run's calls.
   *
   * @param typeOf the one call to ask for its result type, because asking wakes the run
   */
  static All of(RaftoralClient client, String id, @Nullable String typeOf) {
    RunDescription run = client.describe(id);
    List<RunActivity> waiting =
        run.activities().stream()
            .filter(each -> each.kind().equals("retry") || each.kind().equals("paused"))
            .limit(MAX_CALLS)
            .toList();
    Map<String, List<Attempt>> attempts = new HashMap<>();
    waiting.forEach(
        each -> attempts.put(each.branch(), new ArrayList<>(List.of(new Attempt(0, "", "")))));
    try (Stream<HistoryEntry> journal = client.history(id, run.summary().run())) {
      journal.forEach(entry -> {
        List<Attempt> ofBranch = attempts.get(entry.branch());
        if (ofBranch != null && List.of("effect", "cancel").contains(entry.kind())) {
          ofBranch.add(
              new Attempt(entry.position(), entry.key(), Values.cut(entry.input(), INPUT_CHARS)));
        }
      });
    }
    List<WaitingCall> calls = new ArrayList<>();
    for (RunActivity activity : waiting) {
      WaitingCall call = of(activity, attempts.getOrDefault(activity.branch(), List.of()));
      calls.add(call.call().equals(typeOf) ? call.withResultType(client, id) : call);
    }
    return new All(calls);
  }

  private WaitingCall withResultType(RaftoralClient client, String id) {
    try {
      String type = RunTargets.previewResult(client, id, step, at, null);
      return new WaitingCall(step, call, at, key, input, type);
    } catch (RefusedException refused) {
      if (refused.code() != RefusedException.Code.BAD_REQUEST) {
        throw refused;
      }
      // The call has stopped waiting, or the run is blocked.
      return this;
    }
  }

  /** The call's attempts end its branch's list, and the attempt before them identifies it. */
  private static WaitingCall of(RunActivity activity, List<Attempt> ofBranch) {
    int previous = Math.max(0, ofBranch.size() - Math.max(1, activity.attempt()));
    Attempt first =
        previous + 1 < ofBranch.size() ? ofBranch.get(previous + 1) : new Attempt(0, "", "");
    return new WaitingCall(
        activity.name(),
        activity.branch() + ofBranch.get(previous).position(),
        activity.branch() + ofBranch.getLast().position(),
        first.key(),
        first.input(),
        "");
  }
}
