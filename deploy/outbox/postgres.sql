-- Creates an outbox table that stays empty, and a read-only replication user.
-- PostgreSQL 14 or later with wal_level=logical. Run it as the owner of the database:
--
--   psql --set=ON_ERROR_STOP=1 --set=password="$OUTBOX_PASSWORD" --file=postgres.sql "$DATABASE"

BEGIN;

CREATE TABLE outbox (
  id            uuid  PRIMARY KEY DEFAULT gen_random_uuid(), -- the same for duplicates
  aggregatetype text  NOT NULL DEFAULT 'delivery',
  aggregateid   text  NOT NULL,                              -- delivery ID, the record key
  type          text  NOT NULL,                              -- new status
  payload       jsonb NOT NULL                               -- the event
);

-- The WAL keeps the insert, so the same transaction can delete the row.
CREATE FUNCTION outbox_delete() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  DELETE FROM outbox WHERE id = NEW.id;
  RETURN NULL;
END $$;
CREATE TRIGGER outbox_delete AFTER INSERT ON outbox FOR EACH ROW EXECUTE FUNCTION outbox_delete();

-- Deletions are not published.
CREATE PUBLICATION outbox FOR TABLE outbox WITH (publish = 'insert');

CREATE ROLE outbox_reader LOGIN REPLICATION PASSWORD :'password';
GRANT SELECT ON outbox TO outbox_reader;

COMMIT;
