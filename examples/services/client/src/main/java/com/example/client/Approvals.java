package com.example.client;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.TypedRun;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** A client-only service that starts a purchase approval and approves it. */
@SpringBootApplication
public class Approvals {
  public static void main(String[] args) {
    SpringApplication.run(Approvals.class, args).close();
  }

  @Bean
  ApplicationRunner chair(RaftoralClient client) {
    return arguments -> {
      TypedRun<Approval, String> run =
          client.start(Approval::run, "chair-1", new Approval.Wish("chair", 12_000));
      System.out.println("remark: " + run.update(Approval::remark, "the blue one"));
      System.out.println("status: " + run.query(Approval::status));
      run.signal(Approval::approve, "Ann");
      System.out.println("result: " + run.result());
      client
          .list(RunFilter.ALL)
          .runs()
          .forEach(
              each -> System.out.println("listed: " + each.workflowId() + " " + each.status()));
    };
  }
}
