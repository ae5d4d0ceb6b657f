-- An outbox table that stays empty, and a user that may read its log and nothing else.
-- PostgreSQL 14 or later with wal_level=logical. Run it as the owner of the database:
--
--   psql --set=ON_ERROR_STOP=1 --set=password="$OUTBOX_PASSWORD" --file=postgres.sql "$DATABASE"

BEGIN;

CREATE TABLE outbox (
  id            uuid  PRIMARY KEY DEFAULT gen_random_uuid(), -- a repeated event has the same
  aggregatetype text  NOT NULL DEFAULT 'delivery',
  aggregateid   text  NOT NULL,                              -- the delivery: key of the record
  type          text  NOT NULL,                              -- its new status
  payload       jsonb NOT NULL                               -- the event
);

-- The log keeps what is inserted, so the row can go in the same transaction.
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
