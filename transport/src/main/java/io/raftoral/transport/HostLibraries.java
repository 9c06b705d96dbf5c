package io.raftoral.transport;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.proto.v1.Hello;
import java.security.CodeSource;
import java.util.ArrayList;
import java.util.List;

/**
 * Checks at startup the versions of Netty and protobuf that the application's build has selected.
 * An unsupported one would otherwise cause a {@link LinkageError} much later, for example in the
 * first snapshot.
 *
 * <p>The checks load classes instead of comparing version numbers, because jars that bundle their
 * dependencies often have missing or wrong version metadata.
 */
public final class HostLibraries {
  private HostLibraries() {}

  /** Returns one line per unsupported library, with the required version. */
  public static List<String> problems() {
    List<String> problems = new ArrayList<>();
    if (!nettyIsRecent()) {
      problems.add(
          "io.netty:netty-bom 4.1.115.Final or newer is required"
              + found("io.netty.handler.ssl.SslHandler"));
    }
    if (protobufIsDeniedUnsafe()) {
      problems.add(
          "com.google.protobuf:protobuf-java needs sun.misc.Unsafe, which this JVM denies: start it with --sun-misc-unsafe-memory-access=allow, or use a recent 4.x"
              + found("com.google.protobuf.ByteString"));
    } else if (!protobufLinks()) {
      problems.add(
          "com.google.protobuf:protobuf-java 3.25.5 or a later 3.25, or 4.28.2 or a later 4.x, is required"
              + found("com.google.protobuf.ByteString"));
    }
    return problems;
  }

  /** Returns the error message for a non-empty list of problems. */
  public static String message(List<String> problems) {
    return "libraries on the class path are too old:\n  "
        + String.join("\n  ", problems)
        + "\nPin these versions in your build's dependency management. A BOM or another dependency selects older ones.";
  }

  /**
   * Returns a suffix for an error message that names the jar from which a library was loaded.
   *
   * @param className a class that every version of the library contains
   */
  public static String found(String className) {
    try {
      CodeSource source = load(className).getProtectionDomain().getCodeSource();
      return source == null ? "" : "; found " + source.getLocation();
    } catch (ClassNotFoundException | LinkageError missing) {
      return "; found none";
    }
  }

  private static boolean nettyIsRecent() {
    try {
      // Not used by Raftoral: a public type that is about as old as the oldest supported version.
      load("io.netty.handler.ssl.ResumableX509ExtendedTrustManager");
      return true;
    } catch (ClassNotFoundException | LinkageError missing) {
      return false;
    }
  }

  private static boolean protobufIsDeniedUnsafe() {
    try {
      Class.forName("com.google.protobuf.UnsafeUtil", true, HostLibraries.class.getClassLoader());
      return false;
    } catch (ClassNotFoundException | LinkageError failed) {
      // After the first attempt, the cause only names the original exception.
      return String.valueOf(failed.getCause())
          .contains(UnsupportedOperationException.class.getName());
    }
  }

  private static boolean protobufLinks() {
    try {
      // Generated map fields need this class since 3.25, but load it only for reflection.
      load("com.google.protobuf.MapFieldReflectionAccessor");
      return ProtobufProbe.roundTrips();
    } catch (ClassNotFoundException tooOld) {
      return false;
    } catch (LinkageError failed) {
      // Other causes, such as a missing Raftoral jar or JDK module, explain themselves.
      if (!(failed instanceof VerifyError || failed instanceof IncompatibleClassChangeError)
          && !String.valueOf(failed.getMessage()).startsWith("com/google/protobuf/")) {
        throw failed;
      }
      return false;
    }
  }

  /** A separate class, so that its verification fails inside the caller's try block. */
  private static final class ProtobufProbe {
    static boolean roundTrips() {
      try {
        return Hello.parseFrom(Hello.newBuilder().build().toByteArray()).isInitialized();
      } catch (InvalidProtocolBufferException e) {
        return false;
      }
    }
  }

  private static Class<?> load(String className) throws ClassNotFoundException {
    return Class.forName(className, false, HostLibraries.class.getClassLoader());
  }
}
