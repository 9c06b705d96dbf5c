package io.raftoral.spring.boot.manual;

import io.raftoral.transactions.RecoveryReport;
import io.raftoral.transactions.Transactions;
import io.raftoral.workflow.RaftoralClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The examples of docs/backup.md. */
interface BackupPage {
  default void reconcile(Transactions transactions, RaftoralClient client) throws IOException {
    RecoveryReport report = transactions.reconcile(client);
    Files.writeString(Path.of("report.txt"), report.toString());
    Files.write(Path.of("held.txt"), report.workflowIds());
  }
}
