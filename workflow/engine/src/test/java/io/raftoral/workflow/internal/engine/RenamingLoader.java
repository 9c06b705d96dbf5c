package io.raftoral.workflow.internal.engine;

import io.raftoral.workflow.WorkflowType;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Loads a build of a workflow class in which another class has been renamed, and its old name no
 * longer exists.
 */
final class RenamingLoader extends ClassLoader {
  private final String workflow;
  private final String nestHost;
  private final String oldName;
  private final String newName;

  RenamingLoader(Class<?> workflow, Class<?> renamed) {
    super(workflow.getClassLoader());
    this.workflow = workflow.getName();
    nestHost = workflow.getNestHost().getName();
    oldName = renamed.getName();
    // A name of the same length keeps the class files valid.
    newName = oldName.substring(0, oldName.length() - 1) + "X";
  }

  WorkflowType<?, ?> build(Object... dependencies) {
    try {
      return DeployedCluster.build(loadClass(workflow), dependencies);
    } catch (ClassNotFoundException missing) {
      throw new IllegalStateException(missing);
    }
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    synchronized (getClassLoadingLock(name)) {
      Class<?> loaded = findLoadedClass(name);
      if (loaded != null) {
        return loaded;
      }
      if (name.equals(oldName)) {
        throw new ClassNotFoundException(name);
      }
      if (!name.equals(workflow) && !name.equals(nestHost) && !name.equals(newName)) {
        return super.loadClass(name, resolve);
      }
      byte[] bytes = renamed(name);
      return defineClass(name, bytes, 0, bytes.length);
    }
  }

  @Override
  public @Nullable InputStream getResourceAsStream(String path) {
    return path.equals(path(workflow) + ".class")
        ? new ByteArrayInputStream(renamed(workflow))
        : path.equals(path(newName) + ".class")
            ? new ByteArrayInputStream(renamed(newName))
            : super.getResourceAsStream(path);
  }

  private byte[] renamed(String name) {
    String file = path(name.equals(newName) ? oldName : name) + ".class";
    try (InputStream in = Objects.requireNonNull(getParent().getResourceAsStream(file))) {
      return new String(in.readAllBytes(), StandardCharsets.ISO_8859_1)
          .replace(path(oldName), path(newName))
          .getBytes(StandardCharsets.ISO_8859_1);
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

  private static String path(String className) {
    return className.replace('.', '/');
  }
}
