package io.raftoral.spring.boot.test;

import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.internal.support.TestOutput;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.env.OriginTrackedMapPropertySource;
import org.springframework.boot.origin.Origin;
import org.springframework.boot.origin.PropertySourceOrigin;
import org.springframework.boot.origin.TextResourceOrigin;
import org.springframework.core.env.Environment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/**
 * Replaces the export location in the application's configuration with a temporary directory. It
 * decides when the exporter is created, because a test's dynamic properties are added late.
 */
record TestExportStore(Environment environment, List<String> testProfiles, Path directory)
    implements Supplier<@Nullable ObjectStore> {
  /** The name under which the auto-configuration looks for it. */
  static final String BEAN = "raftoralTestExportStore";

  private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{([^:}$]+)");

  /** Placeholders that describe the process. A test does not choose a location by setting them. */
  private static final Pattern PROCESS_PROPERTY =
      Pattern.compile(
          "(?i)raftoral.(node|cluster|mode|listen|advertise)|pid|server.port|file.separator"
              + "|(spring.application|spring.profiles|random|user|os)\\..*");

  /** Returns null if there is no export, or if the test has chosen its location. */
  @Override
  public @Nullable ObjectStore get() {
    List<ConfigurationProperty> location =
        Stream.of("directory", "s3.bucket", "s3.endpoint", "s3.prefix")
            .flatMap(name -> find("raftoral.export.json-lines." + name))
            .flatMap(each ->
                Stream.concat(
                    Stream.of(each),
                    PLACEHOLDER
                        .matcher(each.getValue().toString())
                        .results()
                        .map(match -> match.group(1))
                        .filter(PROCESS_PROPERTY.asMatchPredicate().negate())
                        .flatMap(this::find)))
            .toList();
    try {
      for (ConfigurationProperty each : location) {
        if (isFromTest(each)) {
          return null;
        }
      }
      if (location.isEmpty()) {
        return null;
      }
      LoggerFactory.getLogger(TestExportStore.class)
          .info(
              "This test exports to {}. To choose the location, set raftoral.export.json-lines in the test's properties",
              directory);
      return ObjectStore.directory(Files.createDirectories(directory));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot set up the export of the test node", e);
    }
  }

  private Stream<ConfigurationProperty> find(String name) {
    return StreamSupport.stream(ConfigurationPropertySources.get(environment).spliterator(), false)
        .flatMap(source ->
            Stream.ofNullable(
                source.getConfigurationProperty(ConfigurationPropertyName.adapt(name, '.'))))
        .limit(1);
  }

  private boolean isFromTest(ConfigurationProperty property) throws IOException {
    Object source =
        property.getSource() == null ? null : property.getSource().getUnderlyingSource();
    Origin origin =
        property.getOrigin() instanceof PropertySourceOrigin named
            ? named.getOrigin()
            : property.getOrigin();
    if (origin instanceof TextResourceOrigin text && text.getResource() != null) {
      URL file = text.getResource().getURL();
      return TestOutput.contains(file)
          || testProfiles.stream()
              .anyMatch(profile -> file.getPath().contains("-" + profile + "."));
    }
    return !(source instanceof SystemEnvironmentPropertySource
        || source instanceof OriginTrackedMapPropertySource);
  }
}
