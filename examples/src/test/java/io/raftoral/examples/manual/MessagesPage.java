package io.raftoral.examples.manual;

import io.raftoral.workflow.Completion;
import io.raftoral.workflow.Workflow;
import java.time.Duration;
import java.util.Optional;

/** The completion example of docs/messages.md. */
interface MessagesPage {
  record Report(boolean clean) {}

  void requestScan(String file, String token);

  default boolean isClean(String file) {
    Completion<Report> scan = Workflow.completion("scan", Report.class);
    requestScan(file, scan.token());
    Optional<Report> report = scan.await(Duration.ofHours(6));
    return report.map(Report::clean).orElse(false);
  }
}
