-- Outcomes of steps that have committed, by the operation key of their side effect.
CREATE TABLE raftoral_steps (
  operation_key  varchar(1024) NOT NULL PRIMARY KEY,
  outcome        text,
  recorded_ms    bigint        NOT NULL,
  run_ended_ms   bigint
);

-- Workflows that committed transactions have asked for, until the cluster has them.
CREATE TABLE raftoral_starts (
  id             varchar(36)   NOT NULL PRIMARY KEY,
  workflow_id    varchar(256)  NOT NULL,
  workflow_type  varchar(128)  NOT NULL,
  input          text          NOT NULL,
  options        text,
  created_ms     bigint        NOT NULL,
  due_ms         bigint        NOT NULL,
  failed_ms      bigint,
  problem        text
);
CREATE INDEX raftoral_starts_due ON raftoral_starts (due_ms);
