-- What became of backups, and how full the stores were. SCHEMA.md says what each column means.

CREATE TABLE history_run (
    epoch_day    BIGINT   NOT NULL,
    client_id    CHAR(36) NOT NULL,
    job_id       CHAR(36) NOT NULL,
    run_time     BIGINT   NOT NULL,
    outcome      BIGINT   NOT NULL,
    stored_bytes BIGINT   NOT NULL,
    digest       BIGINT   NOT NULL,
    CONSTRAINT history_run_pk PRIMARY KEY (epoch_day, client_id, job_id)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_nopad_bin;

CREATE TABLE history_day (
    epoch_day    BIGINT   NOT NULL,
    client_id    CHAR(36) NOT NULL,
    good         BIGINT   NOT NULL,
    at_both      BIGINT   NOT NULL,
    warned       BIGINT   NOT NULL,
    failed       BIGINT   NOT NULL,
    missed       BIGINT   NOT NULL,
    cancelled    BIGINT   NOT NULL,
    stored_bytes BIGINT   NOT NULL,
    digest       BIGINT   NOT NULL,
    CONSTRAINT history_day_pk PRIMARY KEY (epoch_day, client_id)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_nopad_bin;

CREATE INDEX history_day_by_client ON history_day (client_id, epoch_day);

CREATE TABLE history_store (
    epoch_day  BIGINT   NOT NULL,
    store      VARCHAR(300) NOT NULL,
    look_time  BIGINT   NOT NULL,
    used_bytes BIGINT   NOT NULL,
    CONSTRAINT history_store_pk PRIMARY KEY (epoch_day, store)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_nopad_bin;
