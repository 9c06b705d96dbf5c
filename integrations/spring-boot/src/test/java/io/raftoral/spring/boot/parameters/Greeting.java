package io.raftoral.spring.boot.parameters;

import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.annotation.Value;

/** A workflow with the kinds of constructor parameters that Spring can inject. */
@DistributedWorkflow
public class Greeting {
  private final String word;
  private final String whom;

  /** An optional dependency for which the test defines no bean. */
  private final ObjectProvider<Runnable> nobody;

  /** The constructor that Spring must choose. */
  @Autowired
  public Greeting(
      @Qualifier("quiet") String word,
      @Value("${whom}") String whom,
      ObjectProvider<Runnable> nobody) {
    this.word = word;
    this.whom = whom;
    this.nobody = nobody;
  }

  /** A constructor for unit tests, which Spring must ignore. */
  Greeting(String word, ObjectProvider<Runnable> nobody) {
    this(word, "nobody", nobody);
  }

  /** Greets. */
  public String run() {
    return greet();
  }

  @SideEffect(timeout = "1m")
  private String greet() {
    nobody.ifAvailable(Runnable::run);
    return word + ", " + whom;
  }
}
