package com.example.tutorial;

import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import java.nio.file.Path;
import java.util.Scanner;

/** Runs a node, and checks out each typed order. Optional arguments: name, address, peers. */
public final class Main {
  private Main() {}

  public static void main(String[] args) {
    Checkout.Shop shop = (request, key) -> System.out.println(request);
    NodeBuilder builder =
        args.length == 0
            ? Raftoral.node().dataDir(Path.of("data"))
            : Raftoral.node(args[0]).listen(args[1]).peers(args[2]).dataDir(Path.of(args[0]));
    try (RaftoralNode node = builder.register(Checkout.class, shop).start()) {
      Runtime.getRuntime().addShutdownHook(new Thread(node::close)); // on SIGTERM and Ctrl-C
      System.out.println(node.name() + " is up. Type an order ID:");
      Scanner input = new Scanner(System.in);
      while (input.hasNext()) {
        String order = input.next();
        System.out.println(node.client().start(Checkout::run, order, order).result());
      }
    } catch (NodeStoppedException stopped) {
      System.out.println(stopped.getMessage());
    }
  }
}
