package io.raftoral.benchmarks.load;

import io.raftoral.benchmarks.load.SampleOrder.Item;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A reproducible pool of orders, all of the same JSON size, that benchmarks use as payloads. They
 * are generated in advance, so that generation is not measured.
 */
public final class SampleOrders {
  /** Far more than a compression block, so that a repeated value saves no space. */
  private static final int POOL_BYTES = 2 << 20;

  private static final int EMPTY_BYTES = new SampleOrder("", List.of()).json().length();
  private static final int ID_LENGTH = 16;
  private static final List<String> WORDS =
      List.of(
          ("black white green steel oak cotton leather glass compact wireless folding outdoor"
                  + " kitchen travel classic large lamp chair kettle cable jacket shelf bottle speaker notebook backpack charger blanket")
              .split(" ", -1));

  private final List<SampleOrder> orders = new ArrayList<>();
  private final List<byte[]> encoded = new ArrayList<>();
  private final AtomicLong nextIndex = new AtomicLong();

  /**
   * Generates orders whose JSON has exactly {@code valueBytes}, but at least the 20 bytes of an
   * empty order.
   */
  public SampleOrders(int valueBytes) {
    int size = Math.max(EMPTY_BYTES, valueBytes);
    SplittableRandom random = new SplittableRandom(1);
    for (int total = 0; total < POOL_BYTES; total += size) {
      SampleOrder order = generate(random, size);
      orders.add(order);
      encoded.add(order.json().getBytes(StandardCharsets.UTF_8));
    }
  }

  /** Returns the next order. Not deterministic: call it only from a side effect. */
  public SampleOrder next() {
    return orders.get(Math.floorMod(nextIndex.getAndIncrement(), orders.size()));
  }

  /** Returns the next order as JSON. The caller must not modify it. */
  public byte[] nextJson() {
    return encoded.get(Math.floorMod(nextIndex.getAndIncrement(), encoded.size()));
  }

  /**
   * Returns the same order on every replica. Workflows with similar IDs start far apart in the
   * pool.
   */
  public SampleOrder forStep(String workflowId, long step) {
    return orders.get(
        Math.floorMod((workflowId.hashCode() * 0x9E3779B97F4A7C15L >>> 32) + step, orders.size()));
  }

  private static SampleOrder generate(SplittableRandom random, int size) {
    List<Item> items = new ArrayList<>();
    int remainingBytes = size - EMPTY_BYTES;
    while (true) {
      Item item =
          new Item(
              hex(random, 8),
              word(random) + " " + word(random),
              random.nextInt(1, 6),
              random.nextLong(99, 50_000));
      int bytes = item.json().length() + (items.isEmpty() ? 0 : 1);
      if (bytes > remainingBytes - ID_LENGTH) {
        // The ID takes the remaining bytes.
        return new SampleOrder(hex(random, remainingBytes), items);
      }
      items.add(item);
      remainingBytes -= bytes;
    }
  }

  private static String word(SplittableRandom random) {
    return WORDS.get(random.nextInt(WORDS.size()));
  }

  private static String hex(SplittableRandom random, int length) {
    char[] digits = new char[length];
    for (int i = 0; i < length; i++) {
      digits[i] = Character.forDigit(random.nextInt(16), 16);
    }
    return new String(digits);
  }
}
