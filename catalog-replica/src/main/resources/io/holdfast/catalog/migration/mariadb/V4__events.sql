-- Tests, failovers and recoveries, and the RPO of each day. SCHEMA.md says what each column means.

CREATE TABLE history_event (
    event_id   CHAR(36)    NOT NULL,
    epoch_day  BIGINT      NOT NULL,
    kind       VARCHAR(16) NOT NULL,
    revision   BIGINT      NOT NULL,
    digest     BIGINT      NOT NULL,
    body       MEDIUMTEXT  NOT NULL,
    CONSTRAINT history_event_pk PRIMARY KEY (event_id)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_nopad_bin;

CREATE INDEX history_event_by_day ON history_event (epoch_day, event_id, digest);
