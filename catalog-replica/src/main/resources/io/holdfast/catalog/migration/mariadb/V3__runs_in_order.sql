-- How long runs took and how large they were, and the order in which this database has learnt of them. SCHEMA.md says more.

ALTER TABLE history_run
    ADD COLUMN millis BIGINT NOT NULL DEFAULT 0,
    ADD COLUMN bytes  BIGINT NOT NULL DEFAULT 0,
    ADD COLUMN seq    BIGINT NOT NULL DEFAULT 0;

SET @place = 0;
UPDATE history_run SET seq = (@place := @place + 1) ORDER BY epoch_day, client_id, job_id;

CREATE INDEX history_run_by_seq ON history_run (seq);
