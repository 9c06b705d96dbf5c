package io.raftoral.workflow;

import java.io.Serializable;
import org.jspecify.annotations.Nullable;

/**
 * Functional interfaces for references to workflow methods, which let the compiler check argument
 * and result types. Examples: {@code client.start(Checkout::run, "order-42", order)} and {@code
 * run.signal(Approval::decide, decision)}. The interfaces are serializable only so that the
 * referenced method can be identified; the references are never serialized or invoked.
 */
public final class Entry {
  private Entry() {}

  /** A reference to a method with no parameters, such as {@code Checkout::run}. */
  @FunctionalInterface
  public interface None<W, R extends @Nullable Object> extends Serializable {
    /** The referenced method; never called through this interface. */
    R run(W workflow) throws Exception;
  }

  /** A reference to a method with one parameter. */
  @FunctionalInterface
  public interface One<W, A extends @Nullable Object, R extends @Nullable Object>
      extends Serializable {
    /** The referenced method; never called through this interface. */
    R run(W workflow, A first) throws Exception;
  }

  /** A reference to a method with two parameters. */
  @FunctionalInterface
  public interface Two<
          W, A extends @Nullable Object, B extends @Nullable Object, R extends @Nullable Object>
      extends Serializable {
    /** The referenced method; never called through this interface. */
    R run(W workflow, A first, B second) throws Exception;
  }

  /** A reference to a method with three parameters. */
  @FunctionalInterface
  public interface Three<
          W,
          A extends @Nullable Object,
          B extends @Nullable Object,
          C extends @Nullable Object,
          R extends @Nullable Object>
      extends Serializable {
    /** The referenced method; never called through this interface. */
    R run(W workflow, A first, B second, C third) throws Exception;
  }

  /** A reference to a void method with no parameters. */
  @FunctionalInterface
  public interface NoneVoid<W> extends Serializable {
    /** The referenced method; never called through this interface. */
    void run(W workflow) throws Exception;
  }

  /** A reference to a void method with one parameter. */
  @FunctionalInterface
  public interface OneVoid<W, A extends @Nullable Object> extends Serializable {
    /** The referenced method; never called through this interface. */
    void run(W workflow, A first) throws Exception;
  }

  /** A reference to a void method with two parameters. */
  @FunctionalInterface
  public interface TwoVoid<W, A extends @Nullable Object, B extends @Nullable Object>
      extends Serializable {
    /** The referenced method; never called through this interface. */
    void run(W workflow, A first, B second) throws Exception;
  }

  /** A reference to a void method with three parameters. */
  @FunctionalInterface
  public interface ThreeVoid<
          W, A extends @Nullable Object, B extends @Nullable Object, C extends @Nullable Object>
      extends Serializable {
    /** The referenced method; never called through this interface. */
    void run(W workflow, A first, B second, C third) throws Exception;
  }
}
