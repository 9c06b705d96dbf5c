package io.raftoral.transactions;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.HexFormat;
import javax.sql.DataSource;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class H2SharedTablesTest extends SharedTablesContract {
  @Override
  DataSource source() {
    return H2OnceTest.database("shared");
  }

  @Override
  String dialect() {
    return "h2";
  }

  /**
   * Migration tools keep checksums of these files, and {@link SharedTablesContract} uses them as
   * the schema of release 0.3.0.
   */
  @ParameterizedTest
  @CsvSource({
    "h2.sql, f8807f4507d02b4e76b5af965be6782a24606385feb530b334e3ef862dcb1f40",
    "mariadb.sql, cc0a443091e3bd91c0fd8592aa2e92fd174576479ea24a6704524e508256a470",
    "postgresql.sql, f23f60a7c8dea53c7d766015a1c973a5af0285a5c5700582db768368f5033f14"
  })
  void releasedMigrationsNeverChange(String file, String sha256) throws Exception {
    byte[] digest =
        MessageDigest.getInstance("SHA-256")
            .digest(Release030.migration(file).getBytes(StandardCharsets.UTF_8));
    assertThat(HexFormat.of().formatHex(digest)).isEqualTo(sha256);
  }
}
