package io.raftoral.workflow.internal.analysis;

import io.raftoral.workflow.Workflow;
import java.net.URL;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Decides which classes belong to the application. The lint analyzes only those. */
public final class Application {
  /** Second parts of packages that many organizations share: io.github.acme, uk.co.acme. */
  private static final Pattern SHARED_PREFIX =
      Pattern.compile(
          "[^/]+/(github|gitlab|bitbucket|sourceforge|co|com|org|net|ac|gov|edu|raftoral)/");

  /** Matches Raftoral itself, and libraries that are shaded into the application's packages. */
  private static final Pattern LIBRARY =
      Pattern.compile(
          "io/raftoral/(workflow|raft|proto|storage|transport|agents|langchain4j)/.*"
              + "|.*/(shaded|shadow|shade|relocated|repackaged|thirdparty)/.*");

  private static final String RAFTORAL = Workflow.class.getName().replace('.', '/');

  private Application() {}

  /**
   * The classes of the workflow's own directory or jar, and those whose package has the same first
   * two segments, such as com.acme (three where many share the first two, as in io.github.acme).
   *
   * @param workflow the internal name of the workflow class
   * @param together whether a class comes from the same directory or jar as the workflow
   */
  public static Predicate<String> of(String workflow, Predicate<String> together) {
    String organization = organization(workflow);
    boolean hasOrganizationPrefix = organization.indexOf('/') < organization.length() - 1;
    return each -> together.test(each) || hasOrganizationPrefix && isOf(organization, each);
  }

  /**
   * Like {@link #of}, for a fat jar, in which only package names distinguish the application from
   * its libraries.
   */
  public static Predicate<String> inOneJar(String workflow) {
    String organization = organization(workflow);
    String outermost = workflow.replaceAll("\\$.*", "");
    return each ->
        each.equals(outermost) || each.startsWith(outermost + "$") || isOf(organization, each);
  }

  private static boolean isOf(String organization, String name) {
    return (organization.isEmpty() ? name.indexOf('/') < 0 : name.startsWith(organization))
        && !LIBRARY.matcher(name).matches();
  }

  private static String organization(String name) {
    int end = name.indexOf('/') + 1;
    int second = name.indexOf('/', end) + 1;
    if (end == 0 || second == 0) {
      return name.substring(0, end);
    }
    int third = name.indexOf('/', second) + 1;
    boolean shared = third > 0 && SHARED_PREFIX.matcher(name.substring(0, second)).matches();
    return name.substring(0, shared ? third : second);
  }

  /** The classes that belong to the same application as the loaded class of this name. */
  public static Predicate<String> loadedWith(Class<?> type, String name) {
    String workflowRoot = root(type.getClassLoader(), name);
    if (workflowRoot == null || workflowRoot.equals(root(type.getClassLoader(), RAFTORAL))) {
      return inOneJar(name);
    }
    return of(name, each -> workflowRoot.equals(root(type.getClassLoader(), each)));
  }

  private static @Nullable String root(@Nullable ClassLoader loader, String name) {
    String file = name + ".class";
    URL url = loader == null ? ClassLoader.getSystemResource(file) : loader.getResource(file);
    String text = url == null ? "" : url.toString();
    return text.endsWith(file) ? text.substring(0, text.length() - file.length()) : null;
  }
}
