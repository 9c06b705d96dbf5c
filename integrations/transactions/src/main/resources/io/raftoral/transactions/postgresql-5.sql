-- Migration 5: signals, and the order in which the rows of a workflow or a concurrency key were inserted.
-- Older releases keep working, and leave the signals to newer dispatchers.
ALTER TABLE raftoral_starts ADD COLUMN inserted timestamptz NOT NULL DEFAULT now();
ALTER TABLE raftoral_starts ALTER COLUMN inserted SET DEFAULT clock_timestamp();
CREATE INDEX raftoral_starts_workflow ON raftoral_starts (workflow_id, inserted);
ALTER TABLE raftoral_starts ADD COLUMN queue_key varchar(36);
CREATE INDEX raftoral_starts_queue_key ON raftoral_starts (queue_key, inserted, id) WHERE queue_key IS NOT NULL;

CREATE TABLE raftoral_signals (
  id             varchar(36)   NOT NULL PRIMARY KEY,
  workflow_id    varchar(256)  NOT NULL,
  options        text          NOT NULL,
  created_ms     bigint        NOT NULL,
  due_ms         bigint        NOT NULL,
  failed_ms      bigint,
  problem        text,
  cluster_name   varchar(256),
  cluster_id     varchar(64),
  inserted       timestamptz   NOT NULL DEFAULT clock_timestamp()
);
CREATE INDEX raftoral_signals_due ON raftoral_signals (due_ms);
CREATE INDEX raftoral_signals_workflow ON raftoral_signals (workflow_id, inserted);
