-- Migration 2, for tables created by h2.sql: the cluster that a start belongs to. Any cluster may take a start without one.
-- Release 0.3.0 keeps working with these columns.
ALTER TABLE raftoral_starts ADD (cluster_name varchar(256), cluster_id varchar(64));
