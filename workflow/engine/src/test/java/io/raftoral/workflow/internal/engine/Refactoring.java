package io.raftoral.workflow.internal.engine;

import java.util.List;

/** An edit of a {@link GeneratedCheckout}. */
@SuppressWarnings("ImmutableEnumChecker") // the list is unmodifiable
enum Refactoring {
  RENAME_PARAMETER(Harm.NONE, "", "payer", "sender"),
  RENAME_PAYLOAD_CLASS(Harm.NONE, "", "Order", "Purchase"),
  ALIAS_PROPERTY(
      Harm.NONE, "", "Long cents", "@JsonAlias(\"cents\") Long total", ".cents()", ".total()"),
  PIN_PROPERTY_NAME(
      Harm.NONE, "", "String text", "@JsonProperty(\"text\") String body", ".text()", ".body()"),
  PIN_ARGUMENT_PROPERTY_NAME(
      Harm.NONE, "", "String name", "@JsonProperty(\"name\") String title", ".name()", ".title()"),
  ALIAS_ENUM_CONSTANT(Harm.NONE, "", "FAST", "@JsonAlias(\"FAST\") QUICK"),
  PIN_SIGNAL_NAME(
      Harm.NONE,
      "",
      "@Signal public void withdraw",
      "@Signal(name = \"withdraw\") public void retract"),
  ADD_PROPERTY(Harm.NONE, "", "record Item(", "record Item(String color, "),
  REMOVE_PROPERTY(Harm.NONE, "", ", String unused", ""),
  ADD_HANDLER(Harm.NONE, "", "/*members*/", "@Signal public void ping() {} /*members*/"),
  EXTRACT_METHOD(
      Harm.NONE,
      "",
      "kept = order;",
      "keep(() -> kept = order);",
      "/*members*/",
      "void keep(Runnable it) { it.run(); } /*members*/"),
  CHANGE_DURATION(Harm.NONE, "", "ofMillis(10)", "ofMillis(20)"),
  TIGHTEN_VALIDATOR(Harm.NONE, "", "tip > 50", "tip > 1"),
  LOOSEN_VALIDATOR(Harm.NONE, "", "tip > 50", "tip > 500"),
  USE_NEW_PROPERTY(
      Harm.FLOW,
      "NullPointerException",
      "record Buyer(",
      "record Buyer(String coupon, ",
      "/*last*/",
      "order.buyer().coupon().trim();"),
  THROW_IN_SAGA(
      Harm.FLOW,
      "NumberFormatException",
      "/*last*/",
      "Workflow.saga(saga -> { saga.compensateWith(() -> pay(\"refund\")); return Integer.parseInt(\"\"); });"),
  THROW_INTO_CATCH(
      Harm.FLOW,
      "continues with effect pay",
      "/*last*/",
      "try { Integer.parseInt(\"\");",
      "/*end*/",
      "} catch (NumberFormatException e) { pay(\"refund\"); }"),
  RETURN_EARLY(Harm.FLOW, "ends the run", "/*last*/", "if (quote != null) return \"early\";"),
  INSERT_CALL(Harm.FLOW, "diverged", "pay(\"seller\");", "pay(\"tax\"); pay(\"seller\");"),
  SWAP_CALLS(
      Harm.FLOW,
      "another call",
      "book(\"hotel\"); book(\"car\");",
      "book(\"car\"); book(\"hotel\");"),
  CHANGE_ARGUMENT(Harm.FLOW, "changed an argument of step mail", "Hello", "Hi"),
  REMOVE_ARGUMENT_VALUE(Harm.FLOW, "changed an argument of step quote", ", String phone", ""),
  CHANGE_LIBRARY(Harm.FLOW, "diverged", "return 2;", "return 1;"),
  SWAP_PARAMETERS(
      Harm.VALUE, "restore the order", "String payer, String payee", "String payee, String payer"),
  SWAP_SIGNAL_PARAMETERS(
      Harm.VALUE, "restore the order", "String here, String there", "String there, String here"),
  RENAME_INPUT_PROPERTY(Harm.VALUE, "@JsonAlias(\"cents\")", "cents", "amount"),
  RENAME_ELEMENT_PROPERTY(Harm.VALUE, "@JsonAlias(\"sku\")", "sku", "article"),
  MOVE_PROPERTY(
      Harm.VALUE,
      "has moved",
      "Order(Long cents, ",
      "Order(",
      "Buyer(String",
      "Buyer(Long cents, String",
      ".cents()",
      ".buyer().cents()"),
  RENAME_RESULT_PROPERTY(Harm.VALUE, "@JsonAlias(\"price\")", "price", "cost"),
  RENAME_SIGNAL_PROPERTY(Harm.VALUE, "@JsonAlias(\"text\")", "text", "reason"),
  RENAME_SIGNAL_HANDLER(Harm.VALUE, "withdraw", "withdraw", "revoke"),
  RENAME_ENUM_CONSTANT(Harm.VALUE, "@JsonAlias", "FAST", "EXPRESS"),
  RENAME_RECEIVED_PROPERTY(Harm.VALUE, "@JsonAlias(\"city\")", "city", "town"),
  RENAME_RECEIVED_SIGNAL(Harm.VALUE, "\"address\"", "\"address\"", "\"destination\""),
  NARROW_NUMBER(Harm.FLOW, "not an integer", "double rate", "int rate", "1.5", "1"),
  RENAME_FIELD(Harm.FLOW, "diverged", "kept", "saved");

  /** How a refactoring can break the runs that an earlier build started. */
  enum Harm {
    NONE,
    /** The edit breaks replay, which only a run that has passed the edited code reveals. */
    FLOW,
    /**
     * The edit changes the meaning of a stored value, which must be detected even without the
     * replay check.
     */
    VALUE
  }

  final Harm harm;

  /** A part of the message with which the replay check rejects the refactored build. */
  final String message;

  /** Alternating search and replacement strings. */
  private final List<String> edits;

  Refactoring(Harm harm, String message, String... edits) {
    this.harm = harm;
    this.message = message;
    this.edits = List.of(edits);
  }

  /**
   * Returns the edited code, or {@code code} unchanged if an earlier refactoring has removed a
   * search string.
   */
  GeneratedCheckout applyTo(GeneratedCheckout code) {
    String source = code.source();
    for (int i = 0; i < edits.size(); i += 2) {
      if (!source.contains(edits.get(i))) {
        return code;
      }
      source = source.replace(edits.get(i), edits.get(i + 1));
    }
    return new GeneratedCheckout(source);
  }
}
