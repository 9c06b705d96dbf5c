package io.raftoral.architecture;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.AccessTarget.CodeUnitAccessTarget;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.lang.ArchRule;
import java.nio.charset.Charset;
import java.time.Clock;
import java.time.ZoneId;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Checks that no code depends on the default locale, time zone or charset. For example, a locale
 * with other digits would change file names.
 */
class MachineDefaultsTest {
  /** A call with a parameter of one of these types does not use a platform default. */
  private static final Set<String> EXPLICIT_TYPES =
      Set.of(
          Locale.class.getName(),
          ZoneId.class.getName(),
          Clock.class.getName(),
          Charset.class.getName());

  /** Class and method name patterns of calls that can use a platform default. */
  private record CallPattern(Pattern owner, Pattern methods) {
    CallPattern(String owner, String methods) {
      this(Pattern.compile(owner), Pattern.compile(methods));
    }

    boolean matches(CodeUnitAccessTarget target) {
      return owner.matcher(target.getOwner().getFullName()).matches()
          && methods.matcher(target.getName()).matches();
    }
  }

  private static final List<CallPattern> DEFAULTING_CALLS =
      List.of(
          new CallPattern(
              "java\\.lang\\.String", "format|formatted|toLowerCase|toUpperCase|getBytes"),
          new CallPattern("java\\.io\\.Print(Stream|Writer)", "format|printf"),
          new CallPattern(
              "java\\.io\\.(InputStreamReader|OutputStreamWriter|FileReader|FileWriter)", "<init>"),
          new CallPattern("java\\.util\\.(Formatter|Scanner)", "<init>"),
          new CallPattern("java\\.io\\.ByteArrayOutputStream", "toString"),
          new CallPattern("java\\.lang\\.Process", "(input|error)Reader|outputWriter"),
          new CallPattern("java\\.text\\..*", "<init>|get.*Instance"),
          new CallPattern("java\\.time\\.format\\.DateTimeFormatter", "ofPattern|ofLocalized.*"),
          new CallPattern("java\\.time\\.(Local|Zoned|Offset|Year|Month).*", "now"),
          new CallPattern("java\\.util\\.(Locale|TimeZone)", "getDefault"),
          new CallPattern("java\\.time\\.(ZoneId|Clock)", "systemDefault.*"),
          new CallPattern("java\\.nio\\.charset\\.Charset", "defaultCharset"));

  private static final DescribedPredicate<JavaAccess<?>> USES_PLATFORM_DEFAULT =
      new DescribedPredicate<>("the default locale, time zone or charset is used") {
        @Override
        public boolean test(JavaAccess<?> access) {
          return access.getTarget() instanceof CodeUnitAccessTarget target
              && target.getRawParameterTypes().stream()
                  .noneMatch(type -> EXPLICIT_TYPES.contains(type.getFullName()))
              && (DEFAULTING_CALLS.stream().anyMatch(pattern -> pattern.matches(target))
                  || decodes(target));
        }
      };

  /** Whether the target is a {@code String} constructor that decodes bytes. */
  private static boolean decodes(CodeUnitAccessTarget target) {
    List<JavaClass> parameters = target.getRawParameterTypes();
    return target.getOwner().isEquivalentTo(String.class)
        && target.getName().equals("<init>")
        && !parameters.isEmpty()
        && parameters.getFirst().isEquivalentTo(byte[].class);
  }

  private static final ArchRule RULE =
      noClasses()
          .should()
          .accessTargetWhere(USES_PLATFORM_DEFAULT)
          .because("behaviour must not depend on the machine");

  @Test
  void productionCodeSpecifiesLocaleTimeZoneAndCharset() {
    RULE.check(
        ProductionClasses.ALL.that(
            resideInAnyPackage(
                    "io.raftoral.raft..",
                    "io.raftoral.proto..",
                    "io.raftoral.transport..",
                    "io.raftoral.storage..",
                    "io.raftoral.workflow..")
                .and(resideOutsideOfPackage("io.raftoral.proto.v1.."))));
  }

  /** Violates the rule by formatting with the default locale. */
  static final class UsesDefaultLocale {
    String fileName(int number) {
      return String.format("%06d", number);
    }
  }

  @Test
  void useOfAPlatformDefaultIsDetected() {
    assertThatThrownBy(
            () -> RULE.check(new ClassFileImporter().importClasses(UsesDefaultLocale.class)))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("UsesDefaultLocale.fileName(int)");
  }
}
