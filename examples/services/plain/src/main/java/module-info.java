/** Raftoral's jars are automatic modules, so the application requires the libraries they use. */
module com.example.plain {
  requires io.raftoral.client;
  requires io.netty.handler;
  requires org.slf4j;
  requires tools.jackson.databind;

  // Raftoral weaves the workflow classes, and Jackson reads the value classes.
  opens com.example.plain;
}
