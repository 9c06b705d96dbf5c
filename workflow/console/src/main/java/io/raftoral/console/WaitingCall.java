package io.raftoral.console;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.internal.client.RunTargets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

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

  static All of(RaftoralClient client, String id) {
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
    Map<String, String> types = new HashMap<>();
    List<WaitingCall> calls = new ArrayList<>();
    for (RunActivity activity : waiting) {
      String type =
          types.computeIfAbsent(
              activity.name(), step -> RunTargets.previewResult(client, id, step, null));
      calls.add(of(activity, attempts.getOrDefault(activity.branch(), List.of()), type));
    }
    return new All(calls);
  }

  /** The call's attempts end its branch's list, and the attempt before them identifies it. */
  private static WaitingCall of(RunActivity activity, List<Attempt> ofBranch, String resultType) {
    int previous = Math.max(0, ofBranch.size() - Math.max(1, activity.attempt()));
    Attempt first =
        previous + 1 < ofBranch.size() ? ofBranch.get(previous + 1) : new Attempt(0, "", "");
    return new WaitingCall(
        activity.name(),
        activity.branch() + ofBranch.get(previous).position(),
        activity.branch() + ofBranch.getLast().position(),
        first.key(),
        first.input(),
        resultType);
  }
}
