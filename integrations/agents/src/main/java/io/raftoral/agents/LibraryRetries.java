package io.raftoral.agents;

import static io.raftoral.agents.FieldCopies.fields;
import static io.raftoral.agents.FieldCopies.open;

import io.raftoral.workflow.ConfigurationException;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Disables an AI library's built-in retries for the models that workflows call. Those retries would
 * multiply the attempts of {@link ModelCalls}, keep a side effect running, and be lost if its node
 * failed.
 *
 * <p>Libraries fix their retry settings when a model is built, and cannot create a modified copy.
 * This class therefore copies the model field by field. The copy shares the connections and
 * listeners of the original, which remains unchanged for the rest of the application. Only the
 * library's own classes are copied, because they hold no state of their own. An application class
 * that contains a model with retries is rejected. Design decision 0035 discusses the alternatives.
 */
public final class LibraryRetries {
  /** The field names of the retry count in LangChain4j's providers. */
  private static final Set<String> RETRY_COUNT_FIELDS = Set.of("maxRetries", "maximumRetries");

  /** The clients that OpenAI and Anthropic publish. */
  private static final List<String> VENDOR_CLIENT_PACKAGES =
      List.of("com.openai.client.", "com.anthropic.client.");

  /** The maximum depth of the search for nested models. */
  private static final int MAX_DEPTH = 8;

  private static final Logger LOG = LoggerFactory.getLogger(LibraryRetries.class);

  private final String library;
  private final List<Class<?>> models;
  private final UnaryOperator<Object> setting;
  private final UnaryOperator<Object> target;
  private final String advice;

  /**
   * Caches the copies of each model by timeout, because every run requests the same few copies. An
   * entry is empty if the model needs no copy.
   */
  private final Map<Object, Map<Duration, Optional<Object>>> copies =
      Collections.synchronizedMap(new WeakHashMap<>());

  /** Models of the application in which no retries were found. */
  private final Set<Identity> checkedModels = ConcurrentHashMap.newKeySet();

  private final ReferenceQueue<Object> referenceQueue = new ReferenceQueue<>();

  /**
   * A weak key that does not call a model's {@code hashCode}, which may read state that other
   * threads change.
   */
  private static final class Identity extends WeakReference<Object> {
    private final int hash;

    Identity(Object model, ReferenceQueue<Object> referenceQueue) {
      super(model, referenceQueue);
      hash = System.identityHashCode(model);
    }

    @Override
    public boolean equals(@Nullable Object other) {
      Object model = get();
      return this == other
          || model != null && other instanceof Identity that && that.refersTo(model);
    }

    @Override
    public int hashCode() {
      return hash;
    }
  }

  /**
   * Creates an instance for the models of one AI library.
   *
   * @param library the prefix of the library's class names
   * @param models the library's model interfaces
   * @param setting maps the value of a model's field to an equivalent without retries, or to itself
   *     if it has none
   * @param target returns the model behind a proxy, or its argument if that is not a proxy
   * @param advice text for error messages that tells users how to disable the retries
   */
  public LibraryRetries(
      String library,
      List<Class<?>> models,
      UnaryOperator<Object> setting,
      UnaryOperator<Object> target,
      String advice) {
    this.library = library;
    this.models = List.copyOf(models);
    this.setting = setting;
    this.target = target;
    this.advice = advice;
  }

  /**
   * Returns a model that sends one request per call: the given model if it has no retries, and
   * otherwise a copy without them.
   *
   * @throws ConfigurationException if the model has retries that cannot be disabled
   */
  public <M> M off(Class<M> kind, M model) {
    return off(kind, model, ModelCalls.DEFAULT.timeout());
  }

  /**
   * Returns a model that sends one request per call and whose client does not time out before the
   * attempt does.
   *
   * @param timeout the timeout of one attempt
   * @throws ConfigurationException if the model has retries that cannot be disabled
   */
  public <M> M off(Class<M> kind, M model, Duration timeout) {
    try {
      if (!isOfLibrary(model.getClass())) {
        checkOnce(model, timeout);
        return model;
      }
      Map<Duration, Optional<Object>> byTimeout =
          copies.computeIfAbsent(model, any -> new ConcurrentHashMap<>());
      if (!byTimeout.containsKey(timeout)) {
        Map<Field, Object> changes = retryChanges(model);
        changes.putAll(clientChanges(model, timeout));
        byTimeout.put(
            timeout,
            changes.isEmpty() ? Optional.empty() : Optional.of(FieldCopies.copy(model, changes)));
      }
      return byTimeout.getOrDefault(timeout, Optional.empty()).map(kind::cast).orElse(model);
    } catch (ReflectiveOperationException inaccessible) {
      throw new ConfigurationException(
          "the retries of model "
              + model.getClass().getName()
              + " cannot be switched off for workflows: "
              + advice,
          inaccessible);
    }
  }

  private boolean isOfLibrary(Class<?> type) {
    return type.getName().startsWith(library);
  }

  private void checkOnce(Object model, Duration timeout) throws ReflectiveOperationException {
    for (Reference<?> staleKey = referenceQueue.poll();
        staleKey != null;
        staleKey = referenceQueue.poll()) {
      checkedModels.remove(staleKey);
    }
    Identity identity = new Identity(model, referenceQueue);
    if (!checkedModels.contains(identity)) {
      check(model, model, timeout, 0);
      checkedModels.add(identity);
    }
  }

  /** Checks a model, or an object that contains models, for built-in retries. */
  private void check(Object outer, @Nullable Object value, Duration timeout, int depth)
      throws ReflectiveOperationException {
    if (value == null || depth > MAX_DEPTH) {
      return;
    }
    Collection<?> inner =
        switch (value) {
          case Collection<?> all -> leadingModels(all);
          case Map<?, ?> all -> leadingModels(all.values());
          case Object[] all -> Arrays.asList(all);
          default ->
              isModel(value)
                  ? checkModelAndListFields(outer, target.apply(value), timeout)
                  : List.of();
        };
    for (Object each : inner) {
      check(outer, each, timeout, depth + 1);
    }
  }

  private boolean isModel(Object value) {
    return models.stream().anyMatch(kind -> kind.isInstance(value));
  }

  /**
   * Returns the models at the start of a collection. The search stops at the first other value,
   * because such collections may be large.
   */
  private List<@Nullable Object> leadingModels(Collection<?> values) {
    List<@Nullable Object> found = new ArrayList<>();
    try {
      for (Object each : values) {
        if (each != null && !isModel(each)) {
          break;
        }
        found.add(each);
      }
    } catch (RuntimeException changed) {
      // Another thread modified the model's private collection, and this class cannot know which
      // lock guards it. Failing would end the run on this replica alone.
      LOG.debug(
          "a collection within a model has changed while it was searched for retries", changed);
    }
    return found;
  }

  private List<@Nullable Object> checkModelAndListFields(
      Object outer, Object model, Duration timeout) throws ReflectiveOperationException {
    if (!retryChanges(model).isEmpty()) {
      throw new ConfigurationException(
          "model "
              + outer.getClass().getName()
              + " wraps a "
              + libraryClass(model).getSimpleName()
              + " that retries failed requests itself,"
              + " in addition to the workflow's durable retries; inside an application class this cannot be disabled for workflows only: "
              + advice);
    }
    if (!clientChanges(model, timeout).isEmpty()) {
      LOG.warn(
          "Model {} wraps a {}, whose client cannot be adjusted for workflows. Disable the client's retries and set its timeout to at least {}",
          outer.getClass().getName(),
          libraryClass(model).getSimpleName(),
          timeout);
    }
    List<@Nullable Object> parts = new ArrayList<>();
    for (Field each : fields(model.getClass())) {
      if (!isOfLibrary(each.getDeclaringClass()) && each.trySetAccessible()) {
        parts.add(each.get(model));
      }
    }
    return parts;
  }

  private Class<?> libraryClass(Object model) {
    Class<?> type = model.getClass();
    while (!isOfLibrary(type) && type.getSuperclass() != null) {
      type = type.getSuperclass();
    }
    return type;
  }

  /** Returns a model's retry fields, with values that disable retries. */
  private Map<Field, Object> retryChanges(Object model) throws ReflectiveOperationException {
    Map<Field, Object> changes = new LinkedHashMap<>();
    for (Field field : fields(model.getClass())) {
      Object value = isOfLibrary(field.getDeclaringClass()) ? open(field).get(model) : null;
      if (value instanceof Integer count) {
        if (count > 0 && RETRY_COUNT_FIELDS.contains(field.getName())) {
          changes.put(field, 0);
        }
      } else if (value != null) {
        Object withoutRetries =
            VENDOR_CLIENT_PACKAGES.stream().anyMatch(field.getType().getName()::startsWith)
                ? clientWithoutRetries(field.getType(), value)
                : setting.apply(value);
        if (!withoutRetries.equals(value)) {
          changes.put(field, withoutRetries);
        }
      }
    }
    return changes;
  }

  /**
   * Returns the fields that hold a provider's client, with adjusted copies. An unknown client
   * version is left as it is.
   */
  private Map<Field, Object> clientChanges(Object model, Duration timeout) {
    Map<Field, Object> changes = new LinkedHashMap<>();
    for (Field field : fields(model.getClass())) {
      try {
        Object value = isOfLibrary(field.getDeclaringClass()) ? open(field).get(model) : null;
        if (value != null) {
          ProviderClients.adjusted(value, timeout).ifPresent(copy -> changes.put(field, copy));
        }
      } catch (ReflectiveOperationException | IllegalArgumentException unsupported) {
        LOG.warn(
            "Cannot adjust {} for workflows. Disable the client's retries and set its timeout to at least {}",
            field,
            timeout,
            unsupported);
      }
    }
    return changes;
  }

  /**
   * Returns a view of a vendor's client with retries disabled, or the client itself if it has none.
   */
  private static Object clientWithoutRetries(Class<?> type, Object client)
      throws ReflectiveOperationException {
    List<Object> builders = new ArrayList<>();
    Method withOptions = type.getMethod("withOptions", Consumer.class);
    withOptions.invoke(client, (Consumer<Object>) builders::add);
    if (builders.isEmpty() || call(call(builders.getFirst(), "build"), "maxRetries").equals(0)) {
      return client;
    }
    Method maxRetries = builders.getFirst().getClass().getMethod("maxRetries", int.class);
    return withOptions.invoke(
        client,
        (Consumer<Object>)
            options -> {
              try {
                maxRetries.invoke(options, 0);
              } catch (ReflectiveOperationException inaccessible) {
                throw new IllegalStateException(inaccessible);
              }
            });
  }

  private static Object call(Object receiver, String method) throws ReflectiveOperationException {
    return receiver.getClass().getMethod(method).invoke(receiver);
  }
}
