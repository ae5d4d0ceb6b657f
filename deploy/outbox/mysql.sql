-- Creates an outbox table that stays empty, and a read-only replication user.
-- MySQL 8.4 with its defaults (binlog_format=ROW, binlog_row_image=FULL). Run it in the
-- database of your deliveries:
--
--   mysql --init-command="SET @password = '$OUTBOX_PASSWORD'" "$DATABASE" <mysql.sql

CREATE TABLE outbox (
  id            char(36)     NOT NULL DEFAULT (uuid()) PRIMARY KEY, -- the same for duplicates
  aggregatetype varchar(255) NOT NULL DEFAULT 'delivery',
  aggregateid   varchar(255) NOT NULL,                              -- delivery ID, the record key
  type          varchar(255) NOT NULL,                              -- new status
  payload       json         NOT NULL                               -- the event
);

SET @statement = CONCAT('CREATE USER outbox_reader IDENTIFIED BY ', QUOTE(@password));
PREPARE create_user FROM @statement;
EXECUTE create_user;
DEALLOCATE PREPARE create_user;
SET @statement = CONCAT('GRANT SELECT ON `', REPLACE(DATABASE(), '`', '``'), '`.outbox TO outbox_reader');
PREPARE grant_select FROM @statement;
EXECUTE grant_select;
DEALLOCATE PREPARE grant_select;
GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO outbox_reader;
