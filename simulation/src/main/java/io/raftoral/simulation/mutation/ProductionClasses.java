package io.raftoral.simulation.mutation;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Objects;

/** Reads the class files that planted bugs patch. */
final class ProductionClasses {
  private ProductionClasses() {}

  /** Returns the unmodified class file. */
  static byte[] bytes(String className) {
    try (InputStream in =
        ProductionClasses.class.getResourceAsStream("/" + className.replace('.', '/') + ".class")) {
      return Objects.requireNonNull(in, className).readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read class " + className, e);
    }
  }
}
