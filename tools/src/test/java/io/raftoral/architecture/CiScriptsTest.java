package io.raftoral.architecture;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs copies of the CI scripts, with a Maven that only writes the given test report. */
@EnabledOnOs(OS.LINUX)
class CiScriptsTest {
  private static final Path ROOT = Path.of(System.getProperty("raftoral.root"));

  @TempDir Path checkout;

  @BeforeEach
  void copyScripts() throws IOException {
    for (String name :
        List.of("nightly", "common", "parts", "expected-skips", "kubernetes/suite")) {
      write(".ci/" + name, Files.readString(ROOT.resolve(".ci/" + name)));
    }
    write(".mvn/find-jdk", Files.readString(ROOT.resolve(".mvn/find-jdk")));
    // For a user other than root, the scripts install nothing and cannot start Kubernetes.
    write("bin/id", "#!/bin/sh\necho 1000");
    write("bin/git", "#!/bin/sh\necho 0123456789");
    write(
        "mvnw",
        """
        #!/bin/sh
        mkdir -p target/surefire-reports
        cp report target/surefire-reports/TEST-all.xml
        touch -d '1 minute' target/surefire-reports/TEST-all.xml
        """);
  }

  @Test
  void aSuiteThatCannotRunIsRecordedAsSkippedAndIsTriedAgain() throws Exception {
    assertThat(run(".ci/nightly kubernetes", 77))
        .contains("== skipped: kubernetes")
        .doesNotContain("passed");
    run(".ci/nightly --resume kubernetes", 77);

    assertThat(results()).hasSize(2).allMatch(line -> line.endsWith("\tskipped"));
  }

  @ParameterizedTest
  @CsvSource({
    "values, a.ClassShapesTest, '', passed",
    "values, a.RenamedClassShapesTest, '', failed",
    "races, a.QueueInterleavingsTest[1], '', passed",
    "upgrades, a.MixedClusterTest, '', failed",
    "rolling, a.RollingRestartIT, '', passed",
    "rolling, a.RollingRestartIT, <skipped/>, failed"
  })
  void aSuitePassesOnlyIfItsTestsRan(String suite, String testClass, String outcome, String result)
      throws Exception {
    report(testClass, "works", outcome);

    run(".ci/nightly " + suite, result.equals("passed") ? 0 : 1);

    assertThat(results()).singleElement().asString().endsWith("\t" + result);
  }

  @ParameterizedTest
  @CsvSource({
    "a.WholeTest, any, 0",
    "a.WholeTest[2], any(int)[1], 0",
    "a.PartTest, listed(Path), 0",
    "a.PartTest, listedNot, 1",
    "b.WholeTest, any, 1",
    "a.NoReasonTest, any, 1"
  })
  void onlyAListedTestMayPassOnItsSecondAttempt(String testClass, String method, int exitCode)
      throws Exception {
    write(".ci/real-time-tests", "a.WholeTest why\na.PartTest#listed why\na.NoReasonTest\n");
    report("io.raftoral." + testClass, method, "<flakyFailure >");

    assertThat(run(". .ci/common; ./mvnw; check_flakes", exitCode)).contains(testClass);
  }

  @Test
  void everyRetriedTestExistsAndHasAReason() throws IOException {
    List<Path> testRoots;
    try (Stream<Path> directories = Files.walk(ROOT, 1)) {
      testRoots =
          directories
              .map(each -> each.toFile().listFiles())
              .flatMap(Stream::ofNullable)
              .flatMap(Stream::of)
              .map(module -> module.toPath().resolve("src/test/java/io/raftoral"))
              .toList();
    }
    assertThat(Files.readAllLines(ROOT.resolve(".ci/real-time-tests")))
        .filteredOn(line -> !line.isBlank() && !line.startsWith("#"))
        .isNotEmpty()
        .allSatisfy(line -> {
          assertThat(line).as("a name and a reason").matches("[\\w.]+(#\\w+)? +\\S+ .+");
          String[] name = line.substring(0, line.indexOf(' ')).split("#", -1);
          Optional<Path> source =
              testRoots.stream()
                  .map(root -> root.resolve(name[0].replace('.', '/') + ".java"))
                  .filter(Files::exists)
                  .findFirst();
          assertThat(source).as("the source of the class").isPresent();
          if (name.length > 1) {
            assertThat(source.orElseThrow()).content().contains("void " + name[1] + "(");
          }
        });
  }

  @Test
  void theWrapperUnpacksTheVerifiedArchiveWithoutUnzip() throws Exception {
    write("mvnw", Files.readString(ROOT.resolve("mvnw")));
    Path archive = checkout.resolve("maven-bin.zip");
    try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(archive))) {
      zip.putNextEntry(new ZipEntry("maven/bin/mvn"));
      zip.write("#!/bin/sh\necho Maven runs".getBytes(UTF_8));
    }
    byte[] checksum = MessageDigest.getInstance("SHA-256").digest(Files.readAllBytes(archive));
    write(
        ".mvn/wrapper/maven-wrapper.properties",
        "distributionUrl=%s\ndistributionSha256Sum=%s\n"
            .formatted(archive.toUri(), HexFormat.of().formatHex(checksum)));
    // wget FLAG URL -O FILE
    write("tools/wget", "#!/bin/sh\ncp \"${2#file://}\" \"$4\"");
    run(
        "for each in basename chmod cp dirname mkdir mktemp mv rm sha256sum tr uname; do"
            + " ln -s $(command -v $each) tools; done",
        0);

    assertThat(run("HOME=$PWD PATH=$PWD/tools ./mvnw", 0)).contains("Maven runs");
  }

  @Test
  void theLocalRepositoryIsTheOneThatMavenReports() throws Exception {
    write(".ci/maven-repository", Files.readString(ROOT.resolve(".ci/maven-repository")));
    assertThat(run(".ci/maven-repository", 1)).contains("did not report its local repository");

    write("mvnw", "#!/bin/sh\necho '[DEBUG] Using local repository at /my cache'; exit 1");
    assertThat(run(".ci/maven-repository", 0)).isEqualTo("/my cache\n");
  }

  private void report(String testClass, String method, String outcome) throws IOException {
    write(
        "report",
        "<testcase name=\"%s\" classname=\"%s\">\n%s\n</testcase>\n"
            .formatted(method, testClass, outcome));
  }

  private List<String> results() throws IOException {
    return Files.readAllLines(checkout.resolve("target/nightly.tsv"));
  }

  private void write(String name, String content) throws IOException {
    Path file = checkout.resolve(name);
    Files.createDirectories(file.getParent());
    assertThat(Files.writeString(file, content).toFile().setExecutable(true)).isTrue();
  }

  private String run(String command, int expectedExitCode) throws Exception {
    ProcessBuilder builder = new ProcessBuilder("bash", "-c", command);
    builder.environment().clear();
    builder.environment().put("PATH", checkout.resolve("bin") + ":" + System.getenv("PATH"));
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    Process process = builder.directory(checkout.toFile()).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isEqualTo(expectedExitCode);
    return output;
  }
}
