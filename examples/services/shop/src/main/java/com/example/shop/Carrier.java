package com.example.shop;

import io.raftoral.spring.boot.TaskHandler;
import org.springframework.stereotype.Component;

/** Stands for a carrier that knows no keys: asked twice, it prints two labels. */
@Component
public class Carrier {
  /** Runs on any instance that has a worker: the nodes, and the clients that an autoscaler adds. */
  @TaskHandler("label")
  String label(String order) throws InterruptedException {
    Thread.sleep(20);
    return "L-" + order;
  }
}
