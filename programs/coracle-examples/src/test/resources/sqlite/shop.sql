PRAGMA foreign_keys=OFF;
BEGIN TRANSACTION;
CREATE TABLE orders(
  id INTEGER PRIMARY KEY AUTOINCREMENT,
  customer INTEGER NOT NULL REFERENCES "the customers"(id) ON DELETE CASCADE, -- created later
  price REAL DEFAULT 9.99,
  placed TEXT DEFAULT CURRENT_TIMESTAMP
);
INSERT INTO orders VALUES(1,1,0.10000000000000000555,'2020-01-01 10:00:00');
INSERT INTO orders VALUES(2,2,1e999,NULL);
CREATE TABLE IF NOT EXISTS "the customers"("id" INTEGER PRIMARY KEY, "name" TEXT UNIQUE, "photo" BLOB);
INSERT INTO "the customers" VALUES(1,'O''Brien; -- random()',X'9f00fe');
INSERT INTO "the customers" VALUES(2,replace(replace('Zoë\r\nCOMMIT;','\r',char(13)),'\n',char(10)),X'');
INSERT INTO "the customers" VALUES(3,NULL,NULL);
CREATE TABLE log("order" INTEGER, at TEXT);
INSERT INTO log VALUES(1,'2020-01-01 10:00:00');
INSERT INTO log VALUES(2,'2020-01-01 10:00:00');
INSERT INTO log VALUES(3,'2020-01-01 10:00:00');
DELETE FROM sqlite_sequence;
INSERT INTO sqlite_sequence VALUES('orders',3);
CREATE INDEX "by customer" ON orders("customer") WHERE "price" > 0;
CREATE VIEW totals AS SELECT customer, sum(price) FROM orders GROUP BY 1;
CREATE TRIGGER record_order AFTER INSERT ON orders BEGIN
  SELECT CASE WHEN new.price < 0 THEN RAISE(ABORT, 'no; thanks') END;
  INSERT INTO log VALUES (new.id, datetime('now'));
END;
COMMIT;
