-- The statistics of a portal. All of it is numbers under opaque ids, and all of it comes again from the cluster's feed.

-- One row: where the feed goes on, and the digest of the systems that it keeps to.
CREATE TABLE feed (
    id              BIGINT NOT NULL,
    place           VARCHAR(4000) NOT NULL,
    roster          VARCHAR(4000) NOT NULL,
    CONSTRAINT feed_pk PRIMARY KEY (id)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_nopad_bin;
INSERT INTO feed VALUES (1, '', '');

-- standing: 0 it has no owner now, 1 its past is yet to be fetched, 2 it is level.
CREATE TABLE followed (
    system_id       BIGINT NOT NULL,
    keep_days       BIGINT NOT NULL,
    standing        BIGINT NOT NULL,
    CONSTRAINT followed_pk PRIMARY KEY (system_id)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_nopad_bin;

-- outcome: the place in FeedApi.Outcome, from 0. Only a higher one replaces a row.
CREATE TABLE run (
    system_id       BIGINT NOT NULL,
    epoch_day       BIGINT NOT NULL,
    job_id          BIGINT NOT NULL,
    outcome         BIGINT NOT NULL,
    millis          BIGINT NOT NULL,
    bytes           BIGINT NOT NULL,
    stored_bytes    BIGINT NOT NULL,
    CONSTRAINT run_pk PRIMARY KEY (system_id, epoch_day, job_id)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_nopad_bin;

-- The sums of these rows, made again in the transaction that changes one. Sum.java says what each column is.
CREATE TABLE day_sum (
    system_id       BIGINT NOT NULL,
    epoch_day       BIGINT NOT NULL,
    good            BIGINT NOT NULL,
    at_both         BIGINT NOT NULL,
    warned          BIGINT NOT NULL,
    failed          BIGINT NOT NULL,
    missed          BIGINT NOT NULL,
    cancelled       BIGINT NOT NULL,
    stored_bytes    BIGINT NOT NULL,
    largest_bytes   BIGINT NOT NULL,
    timed           BIGINT NOT NULL,
    backup_millis   BIGINT NOT NULL,
    restores        BIGINT NOT NULL,
    restores_failed BIGINT NOT NULL,
    restored_bytes  BIGINT NOT NULL,
    restore_millis  BIGINT NOT NULL,
    CONSTRAINT day_sum_pk PRIMARY KEY (system_id, epoch_day)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_nopad_bin;
