package io.raftoral.workflow.internal.engine.read;

import io.raftoral.proto.v1.ClientProto.FailingGroups.MessageCount;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.engine.index.EncryptedFields;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.engine.state.store.WaitingStepTable;
import io.raftoral.workflow.internal.engine.state.store.WaitingStepTable.Group;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.SearchValues;
import io.raftoral.workflow.internal.wire.Result;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Tells the steps of a failing group apart by their messages, which only the journals have. */
final class FailureMessages {
  private static final int MAX_SHOWN = 5;

  /** Matches an HTTP error status as group 1, or else a word with a digit, such as an ID. */
  private static final Pattern NUMBERS =
      Pattern.compile("(?<![\\w-])(?:([45]\\d\\d)(?![\\w-])|(?=[\\w-]*\\d)[\\w-]+)");

  final Group group;
  private final int maxReads;
  private final List<String> messages = new ArrayList<>();
  private long seen;

  FailureMessages(Group group, int maxReads) {
    this.group = group;
    this.maxReads = maxReads;
  }

  /** Counts a step's message. In a large group, only evenly spaced steps are read. */
  void add(StateReader reader, Group step) {
    if (seen++ % Math.ceilDiv(group.count(), maxReads) == 0 && messages.size() < maxReads) {
      String message = of(reader, step);
      if (message != null && !Envelopes.isSealed(message)) {
        messages.add(message);
      }
    }
  }

  /** Returns the start of a step's last message, or its envelope; null if the step has moved on. */
  private static @Nullable String of(StateReader reader, Group step) {
    if (step.oldest().hasBugMessage()) {
      return step.oldest().getBugMessage();
    }

    RunInfo info = reader.info(step.oldest().getSlot(), step.run());
    JournalEntry last =
        info == null ? null : reader.lastAttempt(info, step.branch(), step.oldest().getEffect());
    if (last != null
        && last.outcome() instanceof Outcome.EffectDone attempt
        && attempt.result() instanceof Result.Failure failure) {
      String message = WaitingStepTable.causeOf(failure).message();
      return Envelopes.isSealed(message) ? message : Texts.cut(message, RunActivity.MAX_ERROR);
    }
    return null;
  }

  /** Counts the most frequent messages. If there are many, their IDs and numbers are masked. */
  List<MessageCount> mostFrequent() {
    boolean areFew = messages.stream().distinct().count() <= MAX_SHOWN;
    return messages.stream()
        .collect(
            Collectors.groupingBy(
                message -> areFew ? message : masked(message), TreeMap::new, Collectors.counting()))
        .entrySet()
        .stream()
        .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
        .limit(MAX_SHOWN)
        .map(each ->
            MessageCount.newBuilder().setText(each.getKey()).setCount(each.getValue()).build())
        .toList();
  }

  private static String masked(String message) {
    return NUMBERS.matcher(message).replaceAll(found -> found.group(1) == null ? "#" : "$1");
  }

  /**
   * Returns a run's values of {@link io.raftoral.workflow.RunSearch#FAILING_MESSAGE} as a JSON
   * array. Throws if a message is encrypted.
   */
  static byte[] searchValue(StateReader reader, RunInfo info) {
    List<String> values = new ArrayList<>();
    WaitingStepTable.forEachStep(
        reader,
        info,
        step -> {
          String message = of(reader, step);
          if (message != null && Envelopes.isSealed(message)) {
            throw EncryptedFields.failureMessage();
          }
          for (String form :
              message == null ? List.<String>of() : List.of(message, masked(message))) {
            values.add(
                SearchValues.ofFailingStep(
                    step.oldest().getEffect(), step.oldest().getFailureType() + ": " + form));
          }
        });
    return ("[" + String.join(",", values) + "]").getBytes(StandardCharsets.UTF_8);
  }
}
