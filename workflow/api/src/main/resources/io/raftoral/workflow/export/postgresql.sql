-- The table of JdbcExporter. The database encoding must be UTF8.
-- You may add indexes and columns with defaults, and partition the table by ended_at.
CREATE TABLE raftoral_runs (
  cluster_id      text        NOT NULL,
  run             bigint      NOT NULL,
  workflow_id     text        NOT NULL,
  type            text        NOT NULL,
  version         integer     NOT NULL,
  status          text        NOT NULL,
  started_at      timestamptz NOT NULL,
  ended_at        timestamptz NOT NULL,
  parent_run      bigint,
  failure_type    text,
  failure_message text,
  headers         jsonb       NOT NULL,
  variables       jsonb       NOT NULL,
  input           jsonb       NOT NULL,
  result          jsonb,
  -- The exact values as JSON text, if the columns above have U+FFFD in place of U+0000 or an unpaired surrogate.
  original        text,
  -- The complete run, for Replayer.ofExport.
  history         bytea       NOT NULL,
  -- The run that this one replaced by a restart or continue-as-new. Optional, like the next column.
  previous_run    bigint,
  -- The latest restore of the exporting cluster; null if it was never restored.
  restored_from   text,
  -- A cluster that is restored from a backup reuses run numbers.
  PRIMARY KEY (ended_at, cluster_id, run)
);
CREATE INDEX raftoral_runs_workflow_id ON raftoral_runs (workflow_id);
