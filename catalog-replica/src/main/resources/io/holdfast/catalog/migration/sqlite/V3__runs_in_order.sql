-- How long runs took and how large they were, and the order in which this database has learnt of them. SCHEMA.md says more.

ALTER TABLE history_run ADD COLUMN millis INTEGER NOT NULL DEFAULT 0;
ALTER TABLE history_run ADD COLUMN bytes  INTEGER NOT NULL DEFAULT 0;
ALTER TABLE history_run ADD COLUMN seq    INTEGER NOT NULL DEFAULT 0;

UPDATE history_run SET seq = n.place
FROM (SELECT epoch_day, client_id, job_id, ROW_NUMBER() OVER (ORDER BY epoch_day, client_id, job_id) AS place FROM history_run) n
WHERE history_run.epoch_day = n.epoch_day AND history_run.client_id = n.client_id AND history_run.job_id = n.job_id;

CREATE INDEX history_run_by_seq ON history_run (seq);
