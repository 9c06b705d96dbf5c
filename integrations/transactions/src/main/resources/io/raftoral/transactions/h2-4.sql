-- Migration 4: the name of each step and the request ID of the message before it, for the report after a restore.
-- Older releases keep working with these columns.
ALTER TABLE raftoral_steps ADD (step_name varchar(256), request_id varchar(1024));
