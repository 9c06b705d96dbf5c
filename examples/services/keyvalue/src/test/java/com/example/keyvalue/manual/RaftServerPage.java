package com.example.keyvalue.manual;

import com.example.keyvalue.KeyValueStore;
import io.raftoral.server.RaftClient;
import io.raftoral.server.RaftServer;
import java.nio.file.Path;

/** The Raft server examples of docs/raft-server.md. They are only compiled. */
interface RaftServerPage {
  default void threeServers(byte[] command, byte[] query) {
    try (RaftServer server =
        RaftServer.builder("n1")
            .peers("n1=127.0.0.1:7101,n2=127.0.0.1:7102,n3=127.0.0.1:7103")
            .dataDir(Path.of("data/n1"))
            .stateMachine(new KeyValueStore())
            .start()) {
      byte[] result = server.submit(command).join();
      byte[] value = server.read(query).join();
    }
  }

  default void remoteClient(byte[] command, byte[] query) {
    try (RaftClient client = RaftClient.builder("127.0.0.1:7101", "127.0.0.1:7102").build()) {
      byte[] result = client.submit(command).join();
      byte[] value = client.read(query).join();
    }
  }
}
