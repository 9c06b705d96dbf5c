-- Outcomes of steps that have committed, by the operation key of their side effect.
CREATE TABLE raftoral_steps (
  operation_key  varchar(1024) CHARACTER SET ascii COLLATE ascii_bin NOT NULL PRIMARY KEY,
  outcome        longtext,
  recorded_ms    bigint        NOT NULL,
  run_ended_ms   bigint
) ENGINE = InnoDB DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;

-- Workflows that committed transactions have asked for, until the cluster has them.
CREATE TABLE raftoral_starts (
  id             varchar(36)   NOT NULL PRIMARY KEY,
  workflow_id    varchar(256)  NOT NULL,
  workflow_type  varchar(128)  NOT NULL,
  input          longtext      NOT NULL,
  options        longtext,
  created_ms     bigint        NOT NULL,
  due_ms         bigint        NOT NULL,
  failed_ms      bigint,
  problem        longtext
) ENGINE = InnoDB DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;
CREATE INDEX raftoral_starts_due ON raftoral_starts (due_ms);
