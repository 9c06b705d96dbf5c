package io.raftoral.simulation.cluster;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.instruction.InvokeInstruction;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;

/** Loads a second copy of the engine, the simulator and their tests, with planted bugs. */
public final class PatchingLoader extends ClassLoader {
  /**
   * Replaces the calls of {@code callee} in the methods whose names contain {@code method}.
   *
   * @param className the end of the class's name
   */
  public record CallPatch(
      String className,
      String method,
      String callee,
      BiConsumer<CodeBuilder, InvokeInstruction> instead) {
    byte[] apply(byte[] bytes) {
      AtomicBoolean applied = new AtomicBoolean();
      byte[] patched =
          ClassFile.of()
              .transformClass(
                  ClassFile.of().parse(bytes),
                  ClassTransform.transformingMethodBodies(
                      each -> each.methodName().stringValue().contains(method),
                      (code, element) -> {
                        if (element instanceof InvokeInstruction call
                            && call.name().equalsString(callee)) {
                          applied.set(true);
                          instead.accept(code, call);
                        } else {
                          code.with(element);
                        }
                      }));
      if (!applied.get()) {
        throw new IllegalStateException("patch no longer applies: " + this);
      }
      return patched;
    }
  }

  private final List<CallPatch> patches;

  public PatchingLoader(List<CallPatch> patches) {
    super(PatchingLoader.class.getClassLoader());
    this.patches = patches;
  }

  @Override
  protected synchronized Class<?> loadClass(String name, boolean resolve)
      throws ClassNotFoundException {
    if (findLoadedClass(name) != null
        || !name.matches("io\\.raftoral\\.(workflow|simulation)\\..*")) {
      return super.loadClass(name, resolve);
    }
    try (InputStream in = getResourceAsStream(name.replace('.', '/') + ".class")) {
      if (in == null) {
        throw new ClassNotFoundException(name);
      }
      byte[] bytes = in.readAllBytes();
      for (CallPatch patch : patches) {
        bytes = name.endsWith("." + patch.className) ? patch.apply(bytes) : bytes;
      }
      // The generator's class path and the lint depend on where a class comes from.
      return defineClass(
          name, bytes, 0, bytes.length, getParent().loadClass(name).getProtectionDomain());
    } catch (IOException unreadable) {
      throw new ClassNotFoundException(name, unreadable);
    }
  }
}
