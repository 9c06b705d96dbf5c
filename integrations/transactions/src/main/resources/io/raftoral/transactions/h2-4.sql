-- Migration 4: the name of each step, for the report after a restore. Older releases keep working with this column.
ALTER TABLE raftoral_steps ADD COLUMN step_name varchar(256);
