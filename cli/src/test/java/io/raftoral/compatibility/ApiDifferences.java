package io.raftoral.compatibility;

import io.raftoral.compatibility.StubJar.Shape;
import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.cmp.JarArchiveComparatorOptions.ClassPathMode;
import japicmp.model.FinalModifier;
import japicmp.model.JApiBehavior;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibility;
import japicmp.model.JApiCompatibilityChange;
import japicmp.model.JApiParameter;
import java.io.File;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Finds binary and source incompatibilities with an older release. In addition to japicmp's rules,
 * it detects changes that break exhaustive switches, and reordered constructor parameters.
 */
final class ApiDifferences {
  private final SortedSet<String> found = new TreeSet<>();

  private ApiDifferences() {}

  /**
   * Compares two jars of {@link ApiStubs}.
   *
   * @return one line per incompatibility, with its kind and the affected element
   */
  static SortedSet<String> between(byte[] before, byte[] after) {
    ApiDifferences differences = new ApiDifferences();
    JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
    options.setClassPathMode(ClassPathMode.TWO_SEPARATE_CLASSPATHS);
    List<String> thirdParty =
        Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(
                entry ->
                    entry.endsWith(".jar") && !new File(entry).getName().startsWith("raftoral-"))
            .toList();
    options.setOldClassPath(thirdParty);
    options.setNewClassPath(thirdParty);
    // Spring Boot is not on the class path.
    options.getIgnoreMissingClasses().setIgnoreAllMissingClasses(true);
    new JarArchiveComparator(options)
        .compare(
            new JApiCmpArchive(before, "before", "before.jar"),
            new JApiCmpArchive(after, "after", "after.jar"))
        .forEach(differences::addClass);
    differences.addShapes(StubJar.shapes(before), StubJar.shapes(after));
    return differences.found;
  }

  private void addClass(JApiClass type) {
    String name = type.getFullyQualifiedName();
    add(name, type);
    add(name, type.getSuperclass());
    if (type.getFinalModifier().getOldModifier().equals(Optional.of(FinalModifier.FINAL))) {
      // A final class has no subclass that could lack the method.
      found.remove("METHOD_ABSTRACT_ADDED_IN_IMPLEMENTED_INTERFACE " + name);
    }
    type.getInterfaces()
        .forEach(each -> add(name + " implements " + each.getFullyQualifiedName(), each));
    type.getGenericTemplates().forEach(each -> add(name + "<" + each.getName() + ">", each));
    type.getFields().forEach(each -> add(name + "." + each.getName(), each));
    type.getConstructors().forEach(each -> addBehavior(name + ".<init>", each));
    type.getMethods()
        .forEach(
            each -> {
              addBehavior(name + "." + each.getName(), each);
              add(name + "." + each.getName() + parameters(each), each.getReturnType());
            });
  }

  private void addBehavior(String name, JApiBehavior behavior) {
    String signature = name + parameters(behavior);
    add(signature, behavior);
    behavior.getParameters().forEach(each -> add(signature, each));
    behavior.getGenericTemplates().forEach(each -> add(signature, each));
  }

  private static String parameters(JApiBehavior behavior) {
    return behavior.getParameters().stream()
        .map(JApiParameter::getType)
        .collect(Collectors.joining(", ", "(", ")"));
  }

  private void add(String name, JApiCompatibility element) {
    for (JApiCompatibilityChange change : element.getCompatibilityChanges()) {
      if (!change.isBinaryCompatible() || !change.isSourceCompatible()) {
        found.add(change.getType() + " " + name);
      }
    }
  }

  private void addShapes(Map<String, Shape> before, Map<String, Shape> after) {
    before.forEach(
        (name, old) -> {
          Shape now = after.get(name);
          if (now == null) {
            return; // removed, which japicmp reports
          }
          // japicmp reports a new annotation element even if it has a default value.
          now.optional()
              .forEach(
                  each ->
                      found.remove("METHOD_ABSTRACT_ADDED_TO_CLASS " + name + "." + each + "()"));
          now.constants().stream()
              .filter(constant -> !old.constants().contains(constant))
              .forEach(constant -> found.add("ENUM_CONSTANT_ADDED " + name + "." + constant));
          if (!old.permitted().isEmpty()) {
            now.permitted().stream()
                .filter(subclass -> !old.permitted().contains(subclass))
                .forEach(
                    subclass ->
                        found.add("SEALED_SUBCLASS_ADDED " + name + " permits " + subclass));
          }
          if (!now.components().stream()
              .limit(old.components().size())
              .toList()
              .equals(old.components())) {
            found.add(
                "RECORD_COMPONENTS_MOVED " + name + old.components() + " now " + now.components());
          }
        });
  }
}
