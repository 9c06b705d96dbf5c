-- Histories above PostgreSQL's limit of 1 GB, whose rows in raftoral_runs have an empty history.
-- Before you drop a partition of raftoral_runs, delete its rows here and detach it.
CREATE TABLE raftoral_run_parts (
  ended_at   timestamptz NOT NULL,
  cluster_id text        NOT NULL,
  run        bigint      NOT NULL,
  part       integer     NOT NULL,
  history    bytea       NOT NULL,
  PRIMARY KEY (ended_at, cluster_id, run, part),
  FOREIGN KEY (ended_at, cluster_id, run) REFERENCES raftoral_runs ON DELETE CASCADE
);
