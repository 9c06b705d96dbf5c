package io.raftoral.spring.boot.test;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.env.PropertiesPropertySourceLoader;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.io.FileSystemResource;
import org.springframework.test.context.support.TestPropertySourceUtils;

class TestExportStoreTest {
  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource({
    "target/classes/application.properties, other, true",
    "target/classes/application.properties, raftoral.export.json-lines.s3.endpoint, false",
    "target/classes/application.properties, shop.bucket, false",
    "target/classes/application-ci.properties, other, false",
    "target/test-classes/application.properties, other, false",
    "build/resources/main/application.properties, other, true",
    "build/resources/test/application.properties, other, false"
  })
  void onlyTheApplicationsOwnLocationIsReplaced(
      String name, String testProperty, boolean isReplaced) throws IOException {
    Path file = directory.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, "raftoral.export.jsonLines.s3.bucket=${shop.bucket:orders}");
    StandardEnvironment environment = new StandardEnvironment();
    new PropertiesPropertySourceLoader()
        .load("file", new FileSystemResource(file))
        .forEach(environment.getPropertySources()::addLast);
    TestPropertySourceUtils.addInlinedPropertiesToEnvironment(environment, testProperty + "=x");

    assertThat(new TestExportStore(environment, List.of("ci"), directory).get() != null)
        .isEqualTo(isReplaced);
  }

  @ParameterizedTest
  @CsvSource({
    "s3.prefix, raftoral.node, true",
    "s3.bucket, raftoral.cluster, true",
    "s3.prefix, spring.application.name, true",
    "s3.prefix, spring.profiles.active, true",
    "s3.prefix, random.uuid, true",
    "s3.prefix, PID, true",
    "directory, user.home, true",
    "directory, raftoral.data-dir, false",
    "directory, java.io.tmpdir, false",
    "s3.endpoint, spring.cloud.aws.s3.endpoint, false"
  })
  void aPlaceholderThatDescribesTheProcessChoosesNoLocation(
      String setting, String placeholder, boolean isReplaced) throws IOException {
    Path file = directory.resolve("application.properties");
    Files.writeString(file, "raftoral.export.json-lines." + setting + "=${" + placeholder + "}");
    StandardEnvironment environment = new StandardEnvironment();
    new PropertiesPropertySourceLoader()
        .load("file", new FileSystemResource(file))
        .forEach(environment.getPropertySources()::addLast);
    TestPropertySourceUtils.addInlinedPropertiesToEnvironment(environment, placeholder + "=x");

    assertThat(new TestExportStore(environment, List.of(), directory).get() != null)
        .isEqualTo(isReplaced);
  }
}
