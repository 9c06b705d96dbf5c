package io.raftoral.workflow.internal.payload;

/** The words in which release 0.6.0 refused a value. Its runs may have stored them. */
final class FirstLossMessages {
  private FirstLossMessages() {}

  static String ofProtobuf(Class<?> message) {
    return "protobuf message "
        + message.getName()
        + " has unknown fields or extensions, which JSON omits; update its generated class, or parse it with DiscardUnknownFieldsParser";
  }

  /** Translates a finding of {@link LostState}. */
  static String reword(String loss) {
    return loss.replace(UnwrittenFields.LIBRARY_ADVICE, "")
        .replace("any @JsonInclude or access", "any @JsonInclude, @JsonFormat or access")
        .replace(
            LostState.COMPARATOR_ADVICE,
            "use a final field without a setter, copy it into a sorted collection in the setter or constructor, or use a List");
  }
}
