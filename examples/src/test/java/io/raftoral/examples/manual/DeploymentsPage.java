package io.raftoral.examples.manual;

import io.raftoral.workflow.Workflow;

/** The examples of docs/deployments.md. */
abstract class DeploymentsPage {
  abstract void checkFraud();

  void patch() {
    if (Workflow.changed("fraud-check")) {
      checkFraud();
    }
  }
}
