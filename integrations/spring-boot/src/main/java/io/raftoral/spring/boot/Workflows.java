package io.raftoral.spring.boot;

import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.internal.annotated.Registration;
import io.raftoral.workflow.internal.support.TestOutput;
import io.raftoral.workflow.lint.LintPolicy;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.context.annotation.ClassPathScanningCandidateComponentProvider;
import org.springframework.core.ResolvableType;
import org.springframework.core.env.Environment;
import org.springframework.core.type.filter.AnnotationTypeFilter;
import org.springframework.util.ClassUtils;

/**
 * Discovers the application's workflows: the {@link DistributedWorkflow} classes in its packages,
 * and its {@link WorkflowType} beans. A bean overrides a class with the same workflow name and
 * version.
 */
public final class Workflows {
  private final ConfigurableListableBeanFactory beans;
  private final Environment environment;
  private final List<String> packages;
  private final LintPolicy lint;

  /**
   * Creates an instance that scans {@code packages}, or the application's own packages if that list
   * is empty.
   */
  Workflows(
      ConfigurableListableBeanFactory beans,
      Environment environment,
      List<String> packages,
      LintPolicy lint) {
    this.beans = beans;
    this.environment = environment;
    this.packages = packages;
    this.lint = lint;
  }

  /**
   * Returns the workflow types to register on a node, with beans resolved for the constructors of
   * workflow classes. Call it only after all singletons are created.
   *
   * @throws io.raftoral.workflow.ConfigurationException if a class is not a valid workflow
   */
  public List<WorkflowType<?, ?>> types() {
    List<WorkflowType<?, ?>> types =
        new ArrayList<>(
            beans
                .<WorkflowType<?, ?>>getBeanProvider(ResolvableType.forClass(WorkflowType.class))
                .orderedStream()
                .toList());
    Set<String> namesFromBeans = new HashSet<>();
    types.forEach(type -> namesFromBeans.add(type.name() + " " + type.version()));
    ConstructorArguments arguments = new ConstructorArguments(beans);
    List<Class<?>> classes =
        classes().stream()
            .<Class<?>>map(name -> ClassUtils.resolveClassName(name, beans.getBeanClassLoader()))
            .toList();
    for (Class<?> workflow : classes) {
      // Tests keep a workflow's previous code under the same name, to test a deployment.
      boolean isPreviousCode =
          isTestClass(workflow)
              && classes.stream()
                  .anyMatch(other -> nameOf(other).equals(nameOf(workflow)) && !isTestClass(other));
      if (!isPreviousCode && !namesFromBeans.contains(nameOf(workflow))) {
        types.add(Registration.of(workflow, true, lint, arguments.of(workflow)));
      }
    }
    return types;
  }

  private Set<String> classes() {
    ClassPathScanningCandidateComponentProvider scanner =
        new ClassPathScanningCandidateComponentProvider(false, environment);
    scanner.addIncludeFilter(new AnnotationTypeFilter(DistributedWorkflow.class, false));
    List<String> packagesToScan = packages;
    if (packagesToScan.isEmpty() && AutoConfigurationPackages.has(beans)) {
      packagesToScan = AutoConfigurationPackages.get(beans);
    }
    Set<String> names = new TreeSet<>();
    for (String each : packagesToScan) {
      for (BeanDefinition candidate : scanner.findCandidateComponents(each)) {
        names.add(String.valueOf(candidate.getBeanClassName()));
      }
    }
    return names;
  }

  private static String nameOf(Class<?> workflow) {
    DistributedWorkflow annotation = workflow.getAnnotation(DistributedWorkflow.class);
    return (annotation.name().isEmpty() ? workflow.getSimpleName() : annotation.name())
        + " "
        + annotation.version();
  }

  private static boolean isTestClass(Class<?> type) {
    return TestOutput.contains(type.getResource(ClassUtils.getClassFileName(type)));
  }
}
