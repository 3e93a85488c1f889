-- Tests, failovers and recoveries, and the RPO of each day. SCHEMA.md says what each column means.

CREATE TABLE history_event (
    event_id   TEXT    NOT NULL,
    epoch_day  INTEGER NOT NULL,
    kind       TEXT    NOT NULL,
    revision   INTEGER NOT NULL,
    digest     INTEGER NOT NULL,
    body       TEXT    NOT NULL,
    CONSTRAINT history_event_pk PRIMARY KEY (event_id)
) STRICT;

CREATE INDEX history_event_by_day ON history_event (epoch_day, event_id, digest);
