package io.raftoral.workflow.internal.engine.index;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.engine.state.store.WaitingStepTable;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.SearchValues;
import io.raftoral.workflow.internal.payload.ValueReference;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads the searchable values that a run's type declares. They come from variables, headers and
 * inputs, so they need no extra replicated state. Thread-safe.
 */
public final class SearchableFields {
  /** The built-in values that find runs which need an operator. */
  static final List<String> OPERATOR_NAMES =
      List.of(RunSearch.WAITING, RunSearch.FAILING, RunSearch.ATTENTION);

  /** Bounds the value of a run whose steps have IDs in their names. */
  private static final int MAX_FAILING_VALUES = 20;

  static final List<String> ATTENTION_KINDS =
      List.of(
          RunWarning.COMPENSATION_INCOMPLETE,
          RunWarning.OUTCOME_UNKNOWN,
          RunWarning.CLEANUP_OVERDUE);

  private final StateReader reader;
  private final Function<String, List<String>> names;
  private final Collection<String> allNames;
  private final Envelopes envelopes;
  private final LargeFields large;

  /**
   * Creates a reader of searchable values.
   *
   * @param names returns the searchable names of a type
   * @param allNames the searchable names of all types
   * @param envelopes downloads large values, and finds out which fields an encrypted input has
   */
  public SearchableFields(
      StateReader reader,
      Function<String, List<String>> names,
      Collection<String> allNames,
      Envelopes envelopes) {
    this.envelopes = envelopes;
    this.reader = reader;
    this.names = names;
    this.allNames = allNames;
    large = new LargeFields(envelopes, allNames);
  }

  List<String> names(String type) {
    return names.apply(type);
  }

  boolean needsDownload(RunInfo info) {
    return largeSources(info).stream().anyMatch(each -> large.cached(each) == null);
  }

  /** Whether no type declares a searchable name. */
  boolean isEmpty() {
    return allNames.isEmpty();
  }

  /**
   * Whether any type declares the name as searchable, or it is built in. A condition on such a name
   * matches only runs of the declaring types.
   */
  public boolean isSearchable(String name) {
    return name.equals(RunSearch.RELEASE)
        || OPERATOR_NAMES.contains(name)
        || allNames.contains(name);
  }

  /** Whether the type declares the name as searchable. */
  boolean isSearchable(String type, String name) {
    return names.apply(type).contains(name);
  }

  /** Returns the searchable values of a run as JSON, by name. */
  @SuppressWarnings("MixedMutabilityReturnType")
  public Map<String, String> values(RunInfo info) {
    List<String> searchableNames = names.apply(info.type());
    if (searchableNames.isEmpty()) {
      return Map.of();
    }
    Map<String, String> input = null;
    Map<String, String> found = new LinkedHashMap<>();
    for (String name : searchableNames) {
      byte[] variable = reader.variable(info, name);
      String header = info.origin().headers().get(name);
      String value;
      if (variable != null) {
        Map<String, String> downloaded = large.cached(variable);
        value = downloaded == null ? SearchValues.of(variable) : downloaded.get(LargeFields.WHOLE);
      } else if (header != null) {
        value = SearchValues.ofText(header);
      } else {
        input = input == null ? inputFields(info, searchableNames) : input;
        value = input.get(name);
      }
      if (value != null) {
        found.put(name, value);
      }
    }
    return found;
  }

  private Map<String, String> inputFields(RunInfo info, List<String> searchableNames) {
    RunInfo infoWithInput = info.hasInput() ? info : reader.info(info.slot(), info.run());
    return infoWithInput == null
        ? Map.of()
        : Objects.requireNonNullElseGet(
            large.cached(infoWithInput.input()),
            () -> SearchValues.fields(infoWithInput.input(), searchableNames));
  }

  /**
   * Returns the references to the unencrypted large values in which a run has searchable values.
   */
  private List<byte[]> largeSources(RunInfo info) {
    List<byte[]> sources = new ArrayList<>();
    for (String name : names.apply(info.type())) {
      byte[] source = reader.variable(info, name);
      // A reference is short, so it is never omitted from a RunInfo.
      if (source == null && info.hasInput() && !info.origin().headers().containsKey(name)) {
        source = info.input();
      }
      if (source != null && LargeFields.isDownloadable(source)) {
        sources.add(source);
      }
    }
    return sources;
  }

  /**
   * Downloads a run's {@link #largeSources}, which count as encrypted until then.
   *
   * @return the number of bytes read
   * @throws PayloadException if the payload store fails
   */
  public long download(RunInfo info) {
    return largeSources(info).stream()
        .mapToLong(each -> large.download(info.workflowId(), each))
        .sum();
  }

  /**
   * The values of a run as the index keeps them: an encrypted value is {@link
   * EncryptedFields#MARKER}.
   */
  Map<String, String> indexed(RunInfo info) {
    Map<String, String> values = new LinkedHashMap<>(values(info));
    for (String name : names.apply(info.type())) {
      if (!values.containsKey(name) && isEncrypted(info, name)) {
        values.put(name, EncryptedFields.MARKER);
      }
    }
    return values;
  }

  /** A newly assigned value as the index keeps it; empty if it is not searchable. */
  static String indexed(byte[] assigned) {
    return Envelopes.isSealed(assigned)
        ? EncryptedFields.MARKER
        : Objects.requireNonNullElse(SearchValues.of(assigned), "");
  }

  /** Whether a run has a searchable value of this name that is encrypted. */
  public boolean isEncrypted(RunInfo info, String name) {
    if (!isSearchable(info.type(), name)) {
      return false;
    }
    byte[] variable = reader.variable(info, name);
    if (variable != null) {
      return Envelopes.isSealed(variable) && large.cached(variable) == null;
    }
    RunInfo infoWithInput = info.hasInput() ? info : reader.info(info.slot(), info.run());
    if (info.origin().headers().containsKey(name)
        || infoWithInput == null
        || !Envelopes.isSealed(infoWithInput.input())) {
      return false;
    }
    if (ValueReference.is(infoWithInput.input())) {
      return large.cached(infoWithInput.input()) == null;
    }
    try {
      return SearchValues.fields(envelopes.open("the input", infoWithInput.input()), List.of(name))
          .containsKey(name);
    } catch (PayloadException withoutKey) {
      // The input may have the field.
      return true;
    }
  }

  /** Returns one searchable value as JSON; null if the run has none of that name. */
  public @Nullable String value(RunInfo info, String name) {
    if (name.equals(RunSearch.WAITING)) {
      String step = WaitingStepTable.first(reader, info.run());
      return step.isEmpty() ? null : SearchValues.ofText(step);
    }
    if (name.equals(RunSearch.FAILING)) {
      List<String> steps =
          WaitingStepTable.groups(reader, info).stream()
              .limit(MAX_FAILING_VALUES)
              .map(WaitingStepTable.Group::oldest)
              .map(step -> SearchValues.ofFailingStep(step.getEffect(), step.getFailureType()))
              .toList();
      return steps.isEmpty()
          ? null
          : steps.size() == 1 ? steps.getFirst() : "[" + String.join(",", steps) + "]";
    }
    if (name.equals(RunSearch.ATTENTION)) {
      List<String> kinds = reader.warnings(info).stream().map(RunWarning::kind).toList();
      return ATTENTION_KINDS.stream()
          .filter(kinds::contains)
          .findFirst()
          .map(SearchValues::ofText)
          .orElse(null);
    }
    if (name.equals(RunSearch.RELEASE)) {
      RunHead head = reader.headOrNull(info.slot(), info.run());
      return head == null || head.release().isEmpty() ? null : SearchValues.ofText(head.release());
    }
    return isSearchable(info.type(), name) ? values(info).get(name) : null;
  }
}
