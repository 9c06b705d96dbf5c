package com.example.plain;

import com.example.plain.errors.NameTooLong;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;

@DistributedWorkflow
public class Greeting {
  @Replicated private int greeted;

  public String run(String whom) {
    String greeting;
    try {
      greeting = greet(whom);
    } catch (NameTooLong e) {
      greeting = greet(e.shorten(whom));
    }
    greeted++;
    return greeting + " (" + greeted + ")";
  }

  @SideEffect(timeout = "10s", notOn = NameTooLong.class)
  private String greet(String whom) {
    if (whom.length() > 20) {
      throw new NameTooLong(20);
    }
    return "Hello, " + whom;
  }
}
