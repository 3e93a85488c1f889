-- The statistics of a portal. All of it is numbers under opaque ids, and all of it comes again from the cluster's feed.

-- One row: where the feed goes on, and the digest of the systems that it keeps to.
CREATE TABLE feed (
    id              INTEGER NOT NULL,
    place           TEXT NOT NULL,
    roster          TEXT NOT NULL,
    CONSTRAINT feed_pk PRIMARY KEY (id)
) STRICT;
INSERT INTO feed VALUES (1, '', '');

-- standing: 0 it has no owner now, 1 its past is yet to be fetched, 2 it is level.
CREATE TABLE followed (
    system_id       INTEGER NOT NULL,
    keep_days       INTEGER NOT NULL,
    standing        INTEGER NOT NULL,
    CONSTRAINT followed_pk PRIMARY KEY (system_id)
) STRICT;

-- outcome: the place in FeedApi.Outcome, from 0. Only a higher one replaces a row.
CREATE TABLE run (
    system_id       INTEGER NOT NULL,
    epoch_day       INTEGER NOT NULL,
    job_id          INTEGER NOT NULL,
    outcome         INTEGER NOT NULL,
    millis          INTEGER NOT NULL,
    bytes           INTEGER NOT NULL,
    stored_bytes    INTEGER NOT NULL,
    CONSTRAINT run_pk PRIMARY KEY (system_id, epoch_day, job_id)
) STRICT, WITHOUT ROWID;

-- The sums of these rows, made again in the transaction that changes one. Sum.java says what each column is.
CREATE TABLE day_sum (
    system_id       INTEGER NOT NULL,
    epoch_day       INTEGER NOT NULL,
    good            INTEGER NOT NULL,
    at_both         INTEGER NOT NULL,
    warned          INTEGER NOT NULL,
    failed          INTEGER NOT NULL,
    missed          INTEGER NOT NULL,
    cancelled       INTEGER NOT NULL,
    stored_bytes    INTEGER NOT NULL,
    largest_bytes   INTEGER NOT NULL,
    timed           INTEGER NOT NULL,
    backup_millis   INTEGER NOT NULL,
    restores        INTEGER NOT NULL,
    restores_failed INTEGER NOT NULL,
    restored_bytes  INTEGER NOT NULL,
    restore_millis  INTEGER NOT NULL,
    CONSTRAINT day_sum_pk PRIMARY KEY (system_id, epoch_day)
) STRICT, WITHOUT ROWID;
