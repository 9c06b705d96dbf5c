package io.raftoral.workflow.internal.engine.index;

import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.wire.Result;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The failure condition of a search. The index keeps only the start of each message, without its
 * numbers, so it cannot decide every condition; the remaining runs are checked against their stored
 * failure.
 */
final class FailureQuery {
  /**
   * The maximum number of {@code #} wildcards, each of which matches a number or an ID. The limit
   * bounds the recursion of the regular expression, and no {@link FailureDictionary} entry has more
   * of them.
   */
  private static final int MAX_WILDCARDS = 200;

  private static final Pattern ID_CHARACTERS = Pattern.compile("[0-9a-f#-]+");

  private static final Pattern PACKAGE = Pattern.compile("[\\p{L}\\p{N}_.]+\\.(?=\\p{L})");

  /** Whether the runs of a dictionary entry match. */
  enum Verdict {
    YES,
    NO,
    UNDECIDED
  }

  private final String folded;

  /** The folded query without spaces at its ends. */
  private final String core;

  /** The package with which the query starts, as in a log; empty if there is none. */
  private final String packagePrefix;

  /** The rest of the query, because the index has no packages; null without a package. */
  private final @Nullable FailureQuery unqualified;

  private final boolean hasDigits;

  /** The parts of the query that no number or ID can contain, and that an entry therefore keeps. */
  private final List<String> fragments;

  private final Pattern pattern;

  FailureQuery(String searchString) {
    folded = TextQuery.fold(searchString);
    core = TextQuery.core(folded);
    Matcher prefix = PACKAGE.matcher(core);
    packagePrefix = prefix.lookingAt() ? prefix.group() : "";
    unqualified =
        packagePrefix.isEmpty()
            ? null
            : new FailureQuery(folded.stripLeading().substring(packagePrefix.length()));
    hasDigits = searchString.chars().anyMatch(each -> each >= '0' && each <= '9');
    fragments = ID_CHARACTERS.splitAsStream(core).distinct().toList();
    String[] literals = core.split("#", -1);
    if (literals.length > MAX_WILDCARDS + 1) {
      throw new RefusedException(
          RefusedException.Code.BAD_REQUEST,
          "the failure to search for may contain # at most " + MAX_WILDCARDS + " times");
    }
    String notWithinNumber = "(?!(?<=[0-9])[0-9])";
    String regex =
        Stream.of(literals)
            .map(Pattern::quote)
            .collect(
                Collectors.joining(
                    "(?>#|" + FailureDictionary.NUMBERS + ")", notWithinNumber, notWithinNumber));
    pattern = Pattern.compile(TextQuery.bounded(folded, regex));
  }

  /** Returns the query without its package and outer spaces. */
  String withoutPackage() {
    return core.substring(packagePrefix.length());
  }

  /** Evaluates the condition for an entry of the {@link FailureDictionary}. */
  Verdict evaluate(String entry) {
    String text = TextQuery.fold(entry);
    if (text.contains(folded)) {
      return Verdict.YES;
    }
    return text.endsWith(FailureDictionary.ELLIPSIS)
            || text.contains(core)
            || hasDigits && text.contains("#") && fragments.stream().allMatch(text::contains)
            || unqualified != null && unqualified.evaluate(entry) != Verdict.NO
        ? Verdict.UNDECIDED
        : Verdict.NO;
  }

  /** Evaluates the condition for a stored run. A run that has just been deleted does not match. */
  boolean matches(StateReader reader, int slot, long run) {
    RunInfo info = reader.info(slot, run);
    RunHead head = reader.headOrNull(slot, run);
    try {
      return info != null
          && head != null
          && reader.result(info, head) instanceof Result.Failure failure
          && matches(failure);
    } catch (IllegalStateException deleted) {
      return false;
    }
  }

  private boolean matches(Result.Failure failure) {
    String text = TextQuery.fold(FailureDictionary.readableText(failure));
    String failurePackage = failure.type().substring(0, failure.type().lastIndexOf('.') + 1);
    return pattern.matcher(text).find()
        || !hasDigits && evaluate(FailureDictionary.of(failure)) == Verdict.YES
        || unqualified != null
            && TextQuery.fold(failurePackage).endsWith(packagePrefix)
            && unqualified.pattern.matcher(text).lookingAt();
  }
}
