package io.raftoral.simulation.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.Completion;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.EffectProgress;
import io.raftoral.workflow.ReplicatedList;
import io.raftoral.workflow.ReplicatedMap;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.Saga;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.WorkflowContext;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Checks that the simulator's random workflows ({@link Program}) call every method of the workflow
 * API.
 */
class LanguageTest {
  /** The API that workflow code uses. */
  private static final List<Class<?>> API =
      List.of(
          WorkflowContext.class,
          Effect.class,
          EffectContext.class,
          EffectProgress.class,
          ReplicatedVar.class,
          ReplicatedList.class,
          ReplicatedMap.class,
          ChildWorkflow.class,
          Completion.class,
          Saga.class);

  /** The classes that call the API on behalf of programs. */
  private static final List<Class<?>> CALLERS =
      List.of(
          TaskProgram.class,
          LongTaskProgram.class,
          ProgramRun.class,
          SharedStateProgram.class,
          CompletionWorkload.class,
          FamilyWorkload.class,
          WaitingWorkflow.class,
          RandomWorkflows.class,
          KeyRules.class,
          EffectLedger.class);

  private static final String DECLARATION =
      "describes a service, so it needs the generated programs with a bank: see SurplusLawsTest";

  private static final String SETTLED = "its default calls all, and catches exceptions";

  private static final String PAIRED =
      "may wait for an operator, so it needs programs with a service's ledger: see SurplusLawsTest";

  /** The methods that programs do not call, each with the reason. */
  private static final Map<String, String> EXCLUDED =
      Map.ofEntries(
          Map.entry("WorkflowContext.sleepUntil/1", "its default sleeps for the remaining time"),
          Map.entry("WorkflowContext.allSettled/2", SETTLED),
          Map.entry("WorkflowContext.allSettled/3", SETTLED),
          Map.entry("Saga.step/1", PAIRED),
          Map.entry("Saga.step/2", PAIRED),
          Map.entry("Effect.name/0", "only returns the caller's argument"),
          Map.entry(
              "Effect.withPlatformThread/0",
              "the simulator has one kind of thread, and effects in branches already take the same path: see PlatformThreadEffectsTest"),
          Map.entry("Effect.readOnly/0", DECLARATION),
          Map.entry("Effect.rejectsLateRequests/0", DECLARATION),
          Map.entry("Effect.notExecutedOn/1", DECLARATION),
          Map.entry("EffectContext.counts/0", "does not affect the run: see EffectCountsTest"),
          Map.entry("ReplicatedVar.name/0", "only returns the caller's argument"),
          Map.entry("ReplicatedVar.get/0", "the program remembers what it has assigned"),
          Map.entry("ReplicatedList", "one mutator covers all: each assigns the whole list"),
          Map.entry("ReplicatedMap", "likewise"),
          Map.entry(
              "WorkflowContext.nextEffectIs/1",
              "needs journals of two builds: see UnmarkedStepTest"));

  private static String name(String type, String method, int parameters) {
    return type.substring(type.lastIndexOf('/') + 1).replaceAll(".*\\.", "")
        + "."
        + method
        + "/"
        + parameters;
  }

  private static Set<String> calledMethods() {
    Set<String> calledMethods = new TreeSet<>();
    for (Class<?> caller : CALLERS) {
      calledMethods.addAll(calls(caller));
      Arrays.stream(caller.getDeclaredClasses())
          .forEach(inner -> calledMethods.addAll(calls(inner)));
    }
    return calledMethods;
  }

  /** Every method that a class refers to, by a call or as a method reference. */
  private static Set<String> calls(Class<?> type) {
    String file = type.getName().replaceAll(".*\\.", "") + ".class";
    try (InputStream in = type.getResourceAsStream(file)) {
      Set<String> calls = new TreeSet<>();
      for (PoolEntry entry : ClassFile.of().parse(in.readAllBytes()).constantPool()) {
        if (entry instanceof MemberRefEntry member && member.type().stringValue().startsWith("(")) {
          int parameters =
              java.lang.constant.MethodTypeDesc.ofDescriptor(member.type().stringValue())
                  .parameterCount();
          calls.add(name(member.owner().asInternalName(), member.name().stringValue(), parameters));
        }
      }
      return calls;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Set<String> api() {
    return API.stream()
        .flatMap(type -> Arrays.stream(type.getDeclaredMethods()))
        .filter(method -> Modifier.isPublic(method.getModifiers()) && !method.isSynthetic())
        .filter(method -> !Set.of("equals", "hashCode", "toString").contains(method.getName()))
        // Overloads for generic types behave the same.
        .filter(method -> !List.of(method.getParameterTypes()).contains(TypeRef.class))
        .map(LanguageTest::name)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private static String name(Method method) {
    return name(method.getDeclaringClass().getName(), method.getName(), method.getParameterCount());
  }

  @Test
  void randomProgramsCoverTheWorkflowApi() {
    Set<String> missing = api();
    missing.removeAll(calledMethods());
    missing.removeIf(method ->
        EXCLUDED.containsKey(method)
            || EXCLUDED.containsKey(method.substring(0, method.indexOf('.'))));
    assertThat(missing).as("add them to Program and ProgramRun, or say why not").isEmpty();
  }

  @Test
  void excludedMethodsExistAndAreUnused() {
    Set<String> api = api();
    api.removeAll(calledMethods());
    assertThat(
            api.stream()
                .map(method ->
                    EXCLUDED.containsKey(method)
                        ? method
                        : method.substring(0, method.indexOf('.'))))
        .containsAll(EXCLUDED.keySet());
  }
}
