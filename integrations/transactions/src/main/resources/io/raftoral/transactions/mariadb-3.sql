-- Migration 3: starts that a cluster has accepted, so that reconcile can resend them after a restore. purgeSteps deletes old rows.
CREATE TABLE raftoral_sent_starts (
  sent_ms        bigint        NOT NULL,
  id             varchar(36)   NOT NULL,
  cluster_id     varchar(64)   NOT NULL,
  run_number     bigint        NOT NULL,
  workflow_id    varchar(256)  NOT NULL,
  workflow_type  varchar(128)  NOT NULL,
  input          longtext      NOT NULL,
  options        longtext,
  PRIMARY KEY (sent_ms, id)
) ENGINE = InnoDB DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;
