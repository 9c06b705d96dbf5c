package io.raftoral.agents;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Copies the HTTP clients and vendor SDK clients inside a model so that they send one request per
 * call and wait as long as the attempt may take. A shorter client timeout would abort every slow
 * response, and each retry would pay for it again. The copies share connection pools and
 * credentials with the originals. All access is reflective, because these libraries are optional.
 */
final class ProviderClients {
  private static final String AWS = "software.amazon.awssdk.";

  /**
   * The depth of the search for nested clients, which is enough for LangChain4j's provider client,
   * its logging wrapper and the HTTP client.
   */
  private static final int MAX_DEPTH = 4;

  private ProviderClients() {}

  /**
   * Returns the adjusted copy of a field value of a model, or empty if the value is not a known
   * client.
   */
  static Optional<Object> adjusted(Object value, Duration timeout)
      throws ReflectiveOperationException {
    String type = value.getClass().getName();
    if (type.equals("com.google.genai.Client")) {
      return Optional.of(google(value, timeout));
    }
    if (type.startsWith(AWS + "services.bedrockruntime.DefaultBedrockRuntime")
        && type.endsWith("Client")) {
      return Optional.of(
          FieldCopies.with(
              value, "clientConfiguration", configuration -> aws(configuration, timeout)));
    }
    return langChain4j(value, timeout, 0);
  }

  private static Optional<Object> langChain4j(Object client, Duration timeout, int depth)
      throws ReflectiveOperationException {
    Class<?> type = client.getClass();
    String name = type.getName();
    if (depth >= MAX_DEPTH
        || type.isRecord()
        || !name.startsWith("dev.langchain4j.")
        || !(name.endsWith("Client") || name.endsWith("Service"))) {
      return Optional.empty();
    }
    Map<Field, Object> changes = new LinkedHashMap<>();
    for (Field field : FieldCopies.fields(type)) {
      Object value = FieldCopies.open(field).get(client);
      if (field.getName().equals("readTimeout") && value instanceof Duration current) {
        if (current.compareTo(timeout) < 0) {
          changes.put(field, timeout);
        }
      } else if (value != null) {
        langChain4j(value, timeout, depth + 1).ifPresent(copy -> changes.put(field, copy));
      }
    }
    return changes.isEmpty() ? Optional.empty() : Optional.of(FieldCopies.copy(client, changes));
  }

  /**
   * Copies a Gemini client without its retries. Google's SDK retries in an OkHttp interceptor, five
   * attempts by default.
   */
  private static Object google(Object client, Duration timeout)
      throws ReflectiveOperationException {
    FieldCopies.Change okHttp =
        http -> {
          Object builder = call(http, "newBuilder");
          ((List<?>) call(builder, "interceptors"))
              .removeIf(
                  each -> each.getClass().getName().equals("com.google.genai.RetryInterceptor"));
          for (String setting : List.of("callTimeout", "readTimeout")) {
            builder.getClass().getMethod(setting, Duration.class).invoke(builder, timeout);
          }
          return call(builder, "build");
        };
    return FieldCopies.with(
        client,
        "models",
        models ->
            FieldCopies.with(
                models, "apiClient", api -> FieldCopies.with(api, "httpClient", okHttp)));
  }

  /**
   * Copies an AWS client configuration without its retries. The AWS SDK reads the retry strategy,
   * the timeouts and the HTTP client from this configuration for every request.
   */
  private static Object aws(Object configuration, Duration timeout)
      throws ReflectiveOperationException {
    ClassLoader loader = configuration.getClass().getClassLoader();
    Class<?> key = Class.forName(AWS + "core.client.config.ClientOption", true, loader);
    Class<?> keys = Class.forName(AWS + "core.client.config.SdkClientOption", true, loader);
    Map<String, @Nullable Object> options = new LinkedHashMap<>();
    options.put("RETRY_POLICY", null);
    options.put(
        "RETRY_STRATEGY",
        Class.forName(AWS + "awscore.retry.AwsRetryStrategy", true, loader)
            .getMethod("doNotRetry")
            .invoke(null));
    options.put("API_CALL_TIMEOUT", timeout);
    options.put("API_CALL_ATTEMPT_TIMEOUT", timeout);
    Object http =
        configuration
            .getClass()
            .getMethod("option", key)
            .invoke(configuration, keys.getField("SYNC_HTTP_CLIENT").get(null));
    if (http != null) {
      options.put("SYNC_HTTP_CLIENT", awsHttp(http, timeout));
    }
    Object builder = call(configuration, "toBuilder");
    Method set = builder.getClass().getMethod("option", key, Object.class);
    for (Map.Entry<String, @Nullable Object> each : options.entrySet()) {
      set.invoke(builder, keys.getField(each.getKey()).get(null), each.getValue());
    }
    return call(builder, "build");
  }

  /**
   * Copies an AWS HTTP client with the given timeout. The SDK's default HTTP client has its own
   * socket timeout of 30 seconds.
   */
  private static Object awsHttp(Object http, Duration timeout) throws ReflectiveOperationException {
    return switch (http.getClass().getSimpleName()) {
      case "NonManagedSdkHttpClient" ->
          FieldCopies.with(http, "delegate", delegate -> awsHttp(delegate, timeout));
      case "ApacheHttpClient", "Apache5HttpClient" ->
          FieldCopies.with(
              http,
              "requestConfig",
              config -> FieldCopies.with(config, "socketTimeout", previous -> timeout));
      default -> http;
    };
  }

  private static Object call(Object target, String method) throws ReflectiveOperationException {
    return target.getClass().getMethod(method).invoke(target);
  }
}
