-- Creates an outbox table that stays empty, and a read-only replication user.
-- PostgreSQL 14 or later with wal_level=logical. Run it as a superuser, because the user needs the
-- REPLICATION attribute. On Amazon RDS, omit that attribute and grant rds_replication instead.
--
--   psql --set=ON_ERROR_STOP=1 --set=password="$OUTBOX_PASSWORD" --file=postgres.sql "$DATABASE"

BEGIN;
SET LOCAL search_path = public; -- the connector reads public.outbox

CREATE TABLE outbox (
  id            uuid  PRIMARY KEY DEFAULT gen_random_uuid(), -- the same for duplicates
  aggregatetype text  NOT NULL DEFAULT 'delivery',
  aggregateid   text  NOT NULL,                              -- delivery ID, the record key
  type          text  NOT NULL,                              -- new status
  payload       jsonb NOT NULL                               -- the event
);

-- The WAL keeps the insert, so the same transaction can delete the row. The function runs with
-- its owner's privileges and its own search path, so applications need only INSERT. Keep one owner for
-- both table and function: other triggers on the table would run with those privileges.
CREATE FUNCTION outbox_delete() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER SET search_path = public, pg_temp AS $$
BEGIN
  DELETE FROM outbox WHERE id = NEW.id;
  RETURN NULL;
END $$;
REVOKE EXECUTE ON FUNCTION outbox_delete() FROM PUBLIC;
CREATE TRIGGER outbox_delete AFTER INSERT ON outbox FOR EACH ROW EXECUTE FUNCTION outbox_delete();

-- Deletions are not published.
CREATE PUBLICATION outbox FOR TABLE outbox WITH (publish = 'insert');

CREATE ROLE outbox_reader LOGIN REPLICATION PASSWORD :'password';
GRANT SELECT ON outbox TO outbox_reader;

COMMIT;
