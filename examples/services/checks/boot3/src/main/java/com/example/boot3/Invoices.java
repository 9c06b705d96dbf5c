package com.example.boot3;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.micrometer.core.instrument.MeterRegistry;
import io.raftoral.spring.boot.TaskHandler;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import java.time.Duration;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.stereotype.Component;

/** Starts a workflow on nodes elsewhere, and executes its task as a worker. */
@SpringBootApplication
public class Invoices {
  /** The annotation applies to both the application's Jackson 2 and Raftoral's Jackson 3. */
  record Invoice(@JsonProperty("order_id") String orderId, String renderer) {}

  static final TaskType<String, Invoice> RENDER =
      TaskType.of("render", String.class, Invoice.class)
          .withRetry(RetryPolicy.exponential(5, Duration.ofSeconds(1)));

  @DistributedWorkflow(name = "invoice")
  static class Invoicing {
    public Invoice run(String orderId) {
      return Workflow.task(RENDER, orderId).withTimeout(Duration.ofMinutes(1)).call();
    }
  }

  public static void main(String[] args) {
    SpringApplication.run(Invoices.class, args).close();
  }

  @Component
  static class Renderer {
    @TaskHandler("render")
    Invoice render(String orderId) {
      return new Invoice(orderId, "Spring Boot " + SpringBootVersion.getVersion());
    }
  }

  @Bean
  ApplicationRunner invoice(RaftoralClient client, ObjectMapper json, MeterRegistry meters) {
    return arguments -> {
      Invoice invoice =
          client
              .startAsync(Invoicing::run, "invoice-42", "order-42")
              .thenCompose(run -> run.resultAsync(Duration.ofMinutes(1)))
              .join();
      System.out.println("invoice: " + json.writeValueAsString(invoice));
      System.out.println("observed starts: " + meters.get("raftoral.start").timer().count());
    };
  }
}
