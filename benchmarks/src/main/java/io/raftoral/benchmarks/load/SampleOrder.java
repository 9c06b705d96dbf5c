package io.raftoral.benchmarks.load;

import java.util.List;
import java.util.stream.Collectors;

/** The value that a benchmark step stores. Each system serializes it with its own JSON library. */
public record SampleOrder(String id, List<Item> items) {
  /** An ordered product. */
  public record Item(String sku, String title, int quantity, long priceCents) {
    String json() {
      return "{\"sku\":\""
          + sku
          + "\",\"title\":\""
          + title
          + "\",\"quantity\":"
          + quantity
          + ",\"priceCents\":"
          + priceCents
          + "}";
    }
  }

  /**
   * Returns the JSON without using a library, because the peers' class paths share none. Strings
   * are not escaped.
   */
  public String json() {
    return items.stream()
        .map(Item::json)
        .collect(Collectors.joining(",", "{\"id\":\"" + id + "\",\"items\":[", "]}"));
  }
}
