package io.raftoral.workflow.internal.payload;

import tools.jackson.core.JacksonException;
import tools.jackson.databind.exc.InvalidDefinitionException;

/** Names the annotation or build setting that lets Jackson create instances of a class. */
final class CreatorAdvice {
  private CreatorAdvice() {}

  /** Whether reading failed because of how a class is declared, and not because of the JSON. */
  static boolean isAboutTheClass(JacksonException failed) {
    return failed instanceof InvalidDefinitionException || lacksCreator(failed);
  }

  private static boolean lacksCreator(JacksonException failed) {
    return String.valueOf(failed.getOriginalMessage())
        .contains("no delegate- or property-based Creator");
  }

  /** Returns advice to append to an error; empty if there is none. */
  static String of(JacksonException failed) {
    String message = String.valueOf(failed.getOriginalMessage());
    if (message.contains("abstract types either need")) {
      return "; make it sealed, annotate it with @JsonTypeInfo, or provide its Jackson module through io.raftoral.workflow.JacksonModules";
    }
    return lacksCreator(failed) || message.contains("has no property name")
        ? "; name a constructor's parameters after its fields and compile it with javac -parameters, or annotate a constructor with @JsonCreator."
            + " With Lombok, set lombok.anyConstructor.addConstructorProperties=true in lombok.config."
            + " For a library's class, provide its Jackson module through io.raftoral.workflow.JacksonModules"
        : "";
  }
}
