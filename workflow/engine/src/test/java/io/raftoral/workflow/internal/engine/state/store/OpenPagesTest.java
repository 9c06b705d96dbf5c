package io.raftoral.workflow.internal.engine.state.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.storage.StateStore;
import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.storage.memory.MemoryStateStore;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout.Range;
import io.raftoral.workflow.internal.engine.state.codec.QueueKeys;
import io.raftoral.workflow.internal.engine.state.codec.RecordPage;
import io.raftoral.workflow.internal.wire.Holder;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;

/** Tests the cache of pages that group sequentially numbered records. */
class OpenPagesTest {
  private final KeyLayout keys = new KeyLayout(1);
  private final QueueKeys queue = keys.queueKeys("q");
  private final MemoryStateStore store = new MemoryStateStore(new MemoryDisk());
  private final RecordPageCache pages = new RecordPageCache(store);
  private final StateReader reader = new StateReader(keys, store, new IdFilter());

  private void write() {
    StateStore.Batch batch = store.newBatch();
    pages.write(batch);
    store.write(batch);
  }

  private int storedPages() {
    int[] count = {0};
    Range all = queue.tickets(0);
    store.scan(all.from(), all.to(), (key, value) -> ++count[0] > 0);
    return count[0];
  }

  private List<Long> scanNumbers(
      int limit, long from, long to, BiConsumer<Range, StateStore.Visitor> scan) {
    List<Long> seen = new ArrayList<>();
    scan.accept(
        new Range(queue.ticket(from), queue.ticket(to)),
        (key, value) -> seen.add(QueueKeys.trailingNumber(key)) && seen.size() < limit);
    return seen;
  }

  @Test
  void lookupsAndScansMatchASortedMapRegardlessOfBatchBoundaries() {
    Random random = new Random(1);
    TreeMap<Long, byte[]> model = new TreeMap<>();
    for (int step = 0; step < 5_000; step++) {
      long number = random.nextInt(300);
      if (random.nextInt(step / 500 % 2 == 0 ? 2 : 20) == 0) {
        model.put(number, new byte[random.nextInt(4)]);
      } else {
        model.remove(number);
      }
      pages.set(queue.ticket(number), model.get(number));
      long from = random.nextInt(300);
      long to = from + 1 + random.nextInt(100);
      int limit = 1 + random.nextInt(30);
      List<Long> expected = model.subMap(from, to).keySet().stream().limit(limit).toList();
      assertThat(scanNumbers(limit, from, to, pages::scan)).isEqualTo(expected);
      assertThat(pages.get(queue.ticket(from))).isEqualTo(model.get(from));
      if (random.nextInt(10) == 0) {
        write();
        assertThat(scanNumbers(limit, from, to, reader::scan)).isEqualTo(expected);
        assertThat(reader.get(queue.ticket(from))).isEqualTo(model.get(from));
        if (random.nextBoolean()) {
          pages.clear();
        }
      }
    }
  }

  @Test
  void evictedPagesAreReloadedAndEmptyPagesAreDeleted() {
    int count = 2 * RecordPageCache.MAX_CACHED_PAGES * RecordPage.CAPACITY;
    for (int i = 0; i < count; i++) {
      pages.set(queue.ticket(i), new byte[] {(byte) i});
    }
    write();
    assertThat(storedPages()).isEqualTo(count / RecordPage.CAPACITY);
    for (int i = 0; i < count; i++) {
      assertThat(pages.get(queue.ticket(i))).containsExactly((byte) i);
      pages.set(queue.ticket(i), null);
    }
    write();
    assertThat(storedPages()).isZero();
  }

  @Test
  void onlySequentiallyNumberedRecordsArePaged() {
    QueueKeys ofLongName = keys.queueKeys("q".repeat(200));
    assertThat(
            List.of(
                queue.ticket(1),
                ofLongName.ticket(1),
                queue.keyQueue("", 5, 1),
                queue.permit(1),
                keys.permitRequest(new Holder(1, 1), 1)))
        .allMatch(KeyLayout::isPaged);
    assertThat(List.of(queue.position(5, 1), queue.key(1), queue.permit(new byte[3 * Long.BYTES])))
        .allMatch(KeyLayout::isPaged);
    assertThat(
            List.of(
                queue.keyQueue("ann", 5, 1),
                queue.key(""),
                queue.deduplication("\0\0"),
                keys.queue("S"),
                keys.id("J"),
                keys.meta()))
        .noneMatch(KeyLayout::isPaged);
  }
}
