package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.MethodModel;
import java.lang.classfile.TypeKind;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.function.Consumer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Shows that the deployment tests can fail. Each case makes one production method return a
 * constant, in a class loader of its own, and names the test that must notice. The simulator does
 * not cover these bugs, because its random programs do not change their types.
 */
class PlantedDeploymentBugsIT {
  private static final String PACKAGE = "io.raftoral.workflow.internal.";

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "every blocked run counts as a regression, engine.deploy.Peer#vouchesFor, 1, ReplayGateTest#aFixPassesAlthoughSomeRunsAreBrokenEverywhere",
    "a node is gated without a peer, engine.deploy.ReplayGate#isRegression, 1, ReplayGateTest#aColdStartWithoutTheOldNodeOpensTheGate",
    "a lost peer counts forever, engine.deploy.Peer#isWitness, 1, ReplayGateTest#theGateOpensWhenTheLastOldNodeIsLost",
    "a rollback is gated, engine.deploy.ReplayGate#isExempt, 0, ReplayGateTest#aRollbackPassesAlthoughItCannotReplayNewerRuns",
    "an unreadable last entry throws inside a saga, engine.replica.BranchBlocker#checkMayContinue, 0, UnreadableHistoryTest#aStoredFormat3RunIsNotCompensated",
    "a renamed exception reaches the code, engine.operation.EffectRetries#checkRebuildable, 0, UnreadableHistoryTest#aRenamedExceptionBlocks",
    "a missing map key is ignored, payload.TypedValue#isEvolved, 1, ToleratedChangesTest#aMissingMapKeyBlocks",
    "the deadline is recomputed, engine.state.model.Outcome$TimerSet#deadlineMs, 9000000000000, ToleratedChangesTest#theRecordedDeadlineStands",
    "all entries count as another build's, engine.replica.BranchJournal#mayBeWrittenByThisCode, 0, ToleratedChangesTest#aNonDeterministicDurationIsReported",
    "unknown input fields are dropped, payload.UnknownProperties#isEmpty, 1, PreservedPayloadsTest#aQueuedInputKeepsAFieldThatTheAcceptingNodeLacks",
    "suspendOn is checked only at the entry method, engine.replica.BranchSagas#suspendIfListed, 0, SuspendOnTest#aBugWaitsForFixedCode",
    "shadows answer nextEffectIs early, engine.replica.EffectLookahead#isOwned, 1, UnmarkedStepTest#aShadowWaitsForTheOwnersChoice"
  })
  void theNamedTestFindsTheBug(String bug, String method, long constant, String test)
      throws ReflectiveOperationException {
    String[] target = method.split("#", -1);
    // Without this control, a test that cannot run in such a loader would seem to find every bug.
    run(test, new PatchingLoader("", "", 0));
    assertThatThrownBy(
            () -> run(test, new PatchingLoader(PACKAGE + target[0], target[1], constant)), bug)
        .cause()
        .isInstanceOf(AssertionError.class);
  }

  private static void run(String test, ClassLoader loader) throws ReflectiveOperationException {
    String[] name = test.split("#", -1);
    Class<?> testClass = loader.loadClass(PACKAGE + "engine." + name[0]);
    Constructor<?> constructor = testClass.getDeclaredConstructor();
    Method testMethod =
        Arrays.stream(testClass.getDeclaredMethods())
            .filter(each -> each.getName().equals(name[1]))
            .findFirst()
            .orElseThrow();
    constructor.setAccessible(true);
    testMethod.setAccessible(true);
    Object[] arguments =
        Arrays.stream(testMethod.getParameterTypes())
            .map(mode -> mode.isEnum() ? mode.getEnumConstants()[0] : false)
            .toArray();
    testMethod.invoke(constructor.newInstance(), arguments);
  }

  private static final class PatchingLoader extends ClassLoader {
    private final String className;
    private final String method;
    private final long constant;

    PatchingLoader(String className, String method, long constant) {
      super(PlantedDeploymentBugsIT.class.getClassLoader());
      this.className = className;
      this.method = method;
      this.constant = constant;
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
      // The API must see the same classes as the engine.
      if (!name.startsWith(PACKAGE)
          || name.startsWith(PACKAGE + "base.")
          || name.startsWith(PACKAGE + "spi.")) {
        return super.loadClass(name, resolve);
      }
      synchronized (getClassLoadingLock(name)) {
        Class<?> loaded = findLoadedClass(name);
        return loaded != null ? loaded : define(name);
      }
    }

    private Class<?> define(String name) throws ClassNotFoundException {
      try (InputStream in = getResourceAsStream(name.replace('.', '/') + ".class")) {
        if (in == null) {
          throw new ClassNotFoundException(name);
        }
        byte[] bytes = name.equals(className) ? patch(in.readAllBytes()) : in.readAllBytes();
        return defineClass(name, bytes, 0, bytes.length);
      } catch (IOException unreadable) {
        throw new ClassNotFoundException(name, unreadable);
      }
    }

    private byte[] patch(byte[] original) {
      ClassTransform transform =
          (builder, element) -> {
            if (element instanceof MethodModel found && found.methodName().equalsString(method)) {
              builder.withMethodBody(
                  found.methodName(),
                  found.methodType(),
                  found.flags().flagsMask(),
                  returnConstant(found));
            } else {
              builder.with(element);
            }
          };
      return ClassFile.of().transformClass(ClassFile.of().parse(original), transform);
    }

    private Consumer<CodeBuilder> returnConstant(MethodModel found) {
      return switch (TypeKind.from(found.methodTypeSymbol().returnType())) {
        case VOID -> CodeBuilder::return_;
        case LONG -> code -> code.loadConstant(constant).lreturn();
        default -> code -> code.loadConstant((int) constant).ireturn();
      };
    }
  }
}
