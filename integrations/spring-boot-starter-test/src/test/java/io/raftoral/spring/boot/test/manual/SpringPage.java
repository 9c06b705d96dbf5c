package io.raftoral.spring.boot.test.manual;

import io.raftoral.spring.boot.test.AutoConfigureRaftoral;
import io.raftoral.workflow.RaftoralClient;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;

/** The examples of docs/spring.md that need the test starter. */
interface SpringPage {
  @SpringBootTest
  @AutoConfigureRaftoral
  class ShopTest {
    @Autowired RaftoralClient client;
  }
}
