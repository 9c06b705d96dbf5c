package com.example.libraries.hosts;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.micronaut.json.JsonMapper;
import org.junit.jupiter.api.Test;

/**
 * Checks that Micronaut's JSON mapper works with the jackson-annotations version that Raftoral
 * needs.
 */
class MicronautTest {
  record Order(@JsonProperty("order_id") int id) {}

  @Test
  void theHostsJacksonWorksWithThePinnedAnnotations() throws Exception {
    assertEquals("{\"order_id\":42}", JsonMapper.createDefault().writeValueAsString(new Order(42)));
  }
}
