package io.raftoral.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.json.JsonMapper;

/** Checks that the Spring Boot properties and classes of earlier releases still exist. */
class SpringTest {
  /** The property metadata that Spring Boot's annotation processor generates. */
  static final String PROPERTIES = "META-INF/spring-configuration-metadata.json";

  static List<Release> releases() {
    return Release.all().stream()
        .filter(release -> Files.exists(release.fixture("spring.jar")))
        .toList();
  }

  /** Returns one line per property, with its name and type. */
  static List<String> properties(byte[] metadata) {
    return new JsonMapper()
        .readTree(metadata)
        .path("properties")
        .valueStream()
        .map(property -> property.path("name").asString() + " " + property.path("type").asString())
        .sorted()
        .toList();
  }

  @ParameterizedTest
  @MethodSource("releases")
  void releasedPropertiesStillExist(Release release) throws IOException {
    List<String> current = new ArrayList<>();
    for (URL metadata :
        Collections.list(SpringTest.class.getClassLoader().getResources(PROPERTIES))) {
      try (InputStream in = metadata.openStream()) {
        current.addAll(properties(in.readAllBytes()));
      }
    }
    assumeTrue(!current.isEmpty(), "the modules for Spring Boot were not built");

    assertThat(current).containsAll(Files.readAllLines(release.fixture("properties.txt")));
  }

  @ParameterizedTest
  @MethodSource("releases")
  void releasedClassesRemainCompatible(Release release) throws IOException {
    assumeTrue(
        SpringTest.class.getResource("/" + PROPERTIES) != null,
        "the modules for Spring Boot were not built");
    byte[] before = Files.readAllBytes(release.fixture("spring.jar"));

    assertThat(ApiDifferences.between(before, Api.current(before))).isEmpty();
  }
}
