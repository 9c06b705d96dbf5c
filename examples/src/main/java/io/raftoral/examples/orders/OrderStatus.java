package io.raftoral.examples.orders;

import com.fasterxml.jackson.annotation.JsonProperty;

/** The status of an order. */
public enum OrderStatus {
  @JsonProperty("new")
  NEW,
  @JsonProperty("reserved")
  RESERVED,
  @JsonProperty("paid")
  PAID,
  @JsonProperty("shipped")
  SHIPPED,
  @JsonProperty("cancelled")
  CANCELLED;

  /** Returns the name that files and tables use. */
  public String label() {
    return switch (this) {
      case NEW -> "new";
      case RESERVED -> "reserved";
      case PAID -> "paid";
      case SHIPPED -> "shipped";
      case CANCELLED -> "cancelled";
    };
  }
}
