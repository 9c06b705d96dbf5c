/**
 * The module is open, so that Raftoral can weave its workflow classes. The engine is loaded at run
 * time.
 */
open module com.example.plain {
  requires io.raftoral.client;
}
