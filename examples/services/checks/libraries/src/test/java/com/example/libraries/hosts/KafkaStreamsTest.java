package com.example.libraries.hosts;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.example.libraries.Checkout;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import java.nio.file.Path;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.TopologyTestDriver;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Materialized;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDB;

/** Checks that a host service can run Kafka Streams and a node, which both use RocksDB. */
class KafkaStreamsTest {
  /** The test driver needs no broker, but uses real RocksDB stores. */
  @Test
  void theHostsStateStoreSharesRocksDbWithANode(@TempDir Path directory) {
    StreamsBuilder topology = new StreamsBuilder();
    topology.stream("orders", Consumed.with(Serdes.String(), Serdes.String()))
        .groupByKey()
        .count(Materialized.as("counts"));
    Properties settings = new Properties();
    settings.put("state.dir", directory.resolve("streams").toString());
    try (TopologyTestDriver streams = new TopologyTestDriver(topology.build(), settings)) {
      var orders =
          streams.createInputTopic("orders", new StringSerializer(), new StringSerializer());
      try (RaftoralNode node =
          Raftoral.node("n1")
              .listen("127.0.0.1:0")
              .peers("n1=127.0.0.1:0")
              .dataDir(directory.resolve("node"))
              .register(Checkout.class)
              .start()) {
        orders.pipeInput("o-1", node.client().start(Checkout::run, "o-1", "o-1").result());
      }
      orders.pipeInput("o-1", "after the node has closed");
      assertEquals(2L, streams.getKeyValueStore("counts").get("o-1"));
    }
    assertEquals(10, RocksDB.rocksdbVersion().getMajor());
  }
}
