package com.example.tutorial;

import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Scanner;

/** Runs a node, and checks out each order that is typed in. Arguments: name, address, peers. */
public final class Main {
  private Main() {}

  public static void main(String[] args) {
    String name = args[0];
    Checkout.Shop shop = (request, key) -> System.out.println(request);
    try (RaftoralNode node =
        Raftoral.node(name)
            .listen(args[1])
            .peers(args[2])
            .dataDir(Path.of("data", name))
            .retention(Duration.ofDays(30))
            .register(Checkout.class, shop)
            .start()) {
      Runtime.getRuntime().addShutdownHook(new Thread(node::close)); // on SIGTERM and Ctrl-C
      System.out.println(name + " is up. Type an order ID:");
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
