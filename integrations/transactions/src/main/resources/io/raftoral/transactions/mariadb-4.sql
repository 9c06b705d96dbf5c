-- Migration 4: the name of each step and the request ID of the message before it, for the report after a restore.
-- Older releases keep working with these columns.
ALTER TABLE raftoral_steps ADD COLUMN step_name varchar(256), ADD COLUMN request_id varchar(1024);
