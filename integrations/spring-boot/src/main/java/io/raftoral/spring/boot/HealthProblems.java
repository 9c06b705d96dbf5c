package io.raftoral.spring.boot;

import java.util.Map;

/** A bean whose problems degrade the node's health indicator. */
interface HealthProblems {
  /** Returns the message of each kind of problem. */
  Map<String, String> problems();
}
