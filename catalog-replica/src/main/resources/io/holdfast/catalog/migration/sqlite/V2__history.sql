-- What became of backups, and how full the stores were. SCHEMA.md says what each column means.

CREATE TABLE history_run (
    epoch_day    INTEGER NOT NULL,
    client_id    TEXT    NOT NULL,
    job_id       TEXT    NOT NULL,
    run_time     INTEGER NOT NULL,
    outcome      INTEGER NOT NULL,
    stored_bytes INTEGER NOT NULL,
    digest       INTEGER NOT NULL,
    CONSTRAINT history_run_pk PRIMARY KEY (epoch_day, client_id, job_id)
) STRICT, WITHOUT ROWID;

CREATE TABLE history_day (
    epoch_day    INTEGER NOT NULL,
    client_id    TEXT    NOT NULL,
    good         INTEGER NOT NULL,
    at_both      INTEGER NOT NULL,
    warned       INTEGER NOT NULL,
    failed       INTEGER NOT NULL,
    missed       INTEGER NOT NULL,
    cancelled    INTEGER NOT NULL,
    stored_bytes INTEGER NOT NULL,
    digest       INTEGER NOT NULL,
    CONSTRAINT history_day_pk PRIMARY KEY (epoch_day, client_id)
) STRICT, WITHOUT ROWID;

CREATE INDEX history_day_by_client ON history_day (client_id, epoch_day);

CREATE TABLE history_store (
    epoch_day  INTEGER NOT NULL,
    store      TEXT    NOT NULL,
    look_time  INTEGER NOT NULL,
    used_bytes INTEGER NOT NULL,
    CONSTRAINT history_store_pk PRIMARY KEY (epoch_day, store)
) STRICT, WITHOUT ROWID;
