package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.internal.support.Debugger;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.security.CodeSource;
import java.security.ProtectionDomain;
import org.jspecify.annotations.Nullable;

/** Passes the classes that the JVM loads to {@link LoadTimeWeaver}. */
public final class WeavingAgent implements ClassFileTransformer {
  private WeavingAgent() {}

  /** Starts weaving. */
  public static void install(Instrumentation instrumentation) {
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
        || name.startsWith("io/raftoral/workflow/internal/support/")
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
