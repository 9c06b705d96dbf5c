-- Migration 5: signals, and the order in which the rows of a workflow or a concurrency key were inserted.
-- Older releases keep working, and leave the signals to newer dispatchers.
ALTER TABLE raftoral_starts ADD COLUMN inserted timestamp(6) NOT NULL DEFAULT CURRENT_TIMESTAMP(6);
CREATE INDEX raftoral_starts_workflow ON raftoral_starts (workflow_id, inserted);
ALTER TABLE raftoral_starts ADD COLUMN queue_key varchar(36);
CREATE INDEX raftoral_starts_queue_key ON raftoral_starts (queue_key, inserted, id);

CREATE TABLE raftoral_signals (
  id             varchar(36)   NOT NULL PRIMARY KEY,
  workflow_id    varchar(256)  NOT NULL,
  options        longtext      NOT NULL,
  created_ms     bigint        NOT NULL,
  due_ms         bigint        NOT NULL,
  failed_ms      bigint,
  problem        longtext,
  cluster_name   varchar(256),
  cluster_id     varchar(64),
  inserted       timestamp(6)  NOT NULL DEFAULT CURRENT_TIMESTAMP(6)
) ENGINE = InnoDB DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;
CREATE INDEX raftoral_signals_due ON raftoral_signals (due_ms);
CREATE INDEX raftoral_signals_workflow ON raftoral_signals (workflow_id, inserted);
