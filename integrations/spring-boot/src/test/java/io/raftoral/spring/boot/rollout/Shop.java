package io.raftoral.spring.boot.rollout;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.raftoral.spring.boot.RaftoralAutoConfiguration;
import io.raftoral.spring.boot.RaftoralHealthAutoConfiguration;
import io.raftoral.spring.boot.RaftoralMetricsAutoConfiguration;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Objects;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;

/**
 * The Spring application that {@link RolloutIT} runs in each node process. Each line of standard
 * input names a health indicator or a meter, whose value it prints.
 */
@ImportAutoConfiguration({
  RaftoralAutoConfiguration.class,
  RaftoralHealthAutoConfiguration.class,
  RaftoralMetricsAutoConfiguration.class,
  SslAutoConfiguration.class,
  ApplicationAvailabilityAutoConfiguration.class
})
public class Shop {
  @Bean
  Ledger ledger(Environment environment) {
    return new Ledger(
        Path.of(environment.getRequiredProperty("shop.ledger")),
        environment.getRequiredProperty("shop.build"));
  }

  @Bean
  MeterRegistry meters() {
    return new SimpleMeterRegistry();
  }

  /** Runs until standard input is closed, and then shuts down gracefully. */
  public static void main(String[] arguments) throws IOException {
    PrintStream responses = System.out;
    System.setOut(System.err);
    try (ConfigurableApplicationContext context = SpringApplication.run(Shop.class, arguments)) {
      BufferedReader requests =
          new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
      for (String name = requests.readLine(); name != null; name = requests.readLine()) {
        responses.println(
            name.startsWith("raftoral.")
                ? context
                    .getBean(MeterRegistry.class)
                    .get(name)
                    .meter()
                    .measure()
                    .iterator()
                    .next()
                    .getValue()
                : Objects.requireNonNull(context.getBean(name, HealthIndicator.class).health())
                    .getStatus());
      }
    }
  }
}
