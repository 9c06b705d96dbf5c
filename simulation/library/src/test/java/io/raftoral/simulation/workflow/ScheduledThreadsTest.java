package io.raftoral.simulation.workflow;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

class ScheduledThreadsTest {
  private final Queue<Runnable> turns = new ArrayDeque<>();
  private final ScheduledThreads threads = new ScheduledThreads(turns::add);

  @Test
  void aMonitorHeldByAnExternalThreadDoesNotAffectScheduling() throws InterruptedException {
    Object monitor = new Object();
    AtomicReference<Thread> simulatedThread = new AtomicReference<>();
    CountDownLatch entered = new CountDownLatch(1);
    Thread externalThread =
        Thread.ofPlatform()
            .start(() -> {
              synchronized (monitor) {
                entered.countDown();
                while (simulatedThread.get() == null
                    || simulatedThread.get().getState() != Thread.State.BLOCKED) {
                  Thread.onSpinWait();
                }
              }
            });
    entered.await();
    List<String> events = new ArrayList<>();
    var _ =
        threads.spawn(
            "inside",
            () -> {
              simulatedThread.set(Thread.currentThread());
              synchronized (monitor) {
                events.add("entered");
              }
              threads.park();
              events.add("went on");
            });

    assertThat(turns).hasSize(1);
    turns.remove().run();

    assertThat(events).containsExactly("entered");
    assertThat(turns).as("waiting for the monitor schedules no extra turn").isEmpty();
    externalThread.join();
  }

  @Test
  @Tag("long")
  void aLibraryLockHeldByAnExternalThreadDoesNotAffectScheduling() throws InterruptedException {
    for (int round = 0; round < 50; round++) {
      AtomicReference<Thread> simulatedThread = new AtomicReference<>();
      CountDownLatch entered = new CountDownLatch(1);
      // Jackson calls this while it holds the lock of its deserializer cache.
      ValueDeserializerModifier holdLock =
          new ValueDeserializerModifier() {
            @Override
            public ValueDeserializer<?> modifyDeserializer(
                DeserializationConfig config,
                BeanDescription.Supplier bean,
                ValueDeserializer<?> deserializer) {
              entered.countDown();
              while (!Thread.currentThread().isVirtual()
                  && (simulatedThread.get() == null
                      || simulatedThread.get().getState() != Thread.State.WAITING)) {
                Thread.onSpinWait();
              }
              return deserializer;
            }
          };
      JsonMapper mapper =
          JsonMapper.builder()
              .addModule(new SimpleModule().setDeserializerModifier(holdLock))
              .build();
      Thread externalThread = Thread.ofPlatform().start(() -> mapper.readValue("1", Long.class));
      entered.await();

      List<Integer> values = new ArrayList<>();
      var _ =
          threads.spawn(
              "inside",
              () -> {
                simulatedThread.set(Thread.currentThread());
                values.add(mapper.readValue("2", Integer.class));
              });
      turns.remove().run();
      externalThread.join();

      assertThat(values).containsExactly(2);
      assertThat(turns).isEmpty();
    }
  }

  @Test
  void simulatedThreadsTakeTurnsAtTheirOwnLock() {
    ReentrantLock lock = new ReentrantLock();
    List<String> events = new ArrayList<>();
    for (String name : List.of("first", "second")) {
      var _ =
          threads.spawn(
              name,
              () -> {
                lock.lock();
                try {
                  threads.pause();
                  events.add(name);
                } finally {
                  lock.unlock();
                }
              });
    }
    while (!turns.isEmpty()) {
      turns.remove().run();
    }
    assertThat(events).containsExactly("first", "second");
  }
}
