package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.internal.support.Debugger;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.security.CodeSource;
import java.security.ProtectionDomain;
import org.jspecify.annotations.Nullable;

/** The entry point of {@code -javaagent:raftoral-client.jar}. See {@link LoadTimeWeaver}. */
public final class WeavingAgent implements ClassFileTransformer {
  private WeavingAgent() {}

  /** Called by the JVM. The agent has no options. */
  public static void premain(@Nullable String options, Instrumentation instrumentation) {
    // The JVM has added this jar to the class path, where it hides the application's own copy.
    if (ClassLoader.getSystemResource("io/raftoral/transport/TransportException.class") == null) {
      // SLF4J is missing too, and an exception here would abort the JVM with a core dump.
      System.getLogger(WeavingAgent.class.getName())
          .log(
              System.Logger.Level.ERROR,
              "Raftoral's -javaagent needs the application's libraries on the class path or module path, not nested in an executable jar."
                  + " Start the main class with -cp, or remove the option and weave at build time (docs/annotations.md).");
      return;
    }

    Debugger.onWeavingAgentInstalled();
    // Transformers that can retransform run last, so JaCoCo sees the original class files
    // regardless of the order of the options.
    instrumentation.addTransformer(new WeavingAgent(), true);
  }

  @Override
  public byte @Nullable [] transform(
      @Nullable ClassLoader loader,
      @Nullable String name,
      @Nullable Class<?> redefined,
      @Nullable ProtectionDomain domain,
      byte[] file) {
    // The weaver cannot examine the classes that it needs itself.
    if (loader == null
        || name == null
        || name.startsWith("io/raftoral/workflow/internal/weave/")
        || name.startsWith("io/raftoral/workflow/internal/bytecode/")
        || name.startsWith("io/raftoral/workflow/internal/base/")) {
      return null;
    }
    CodeSource source = domain == null ? null : domain.getCodeSource();
    boolean isInDirectory = source != null && String.valueOf(source.getLocation()).endsWith("/");
    return redefined == null
        ? LoadTimeWeaver.onLoad(loader, name, file, isInDirectory)
        : LoadTimeWeaver.onRedefinition(loader, name, file);
  }
}
