SET password_encryption = md5;
CREATE USER shop PASSWORD 'example';
CREATE DATABASE shop OWNER shop;
\connect shop shop
CREATE TABLE products AS
    SELECT id, 'product ' || id AS name, CASE WHEN id % 3 > 0 THEN 'brand' END AS brand FROM generate_series(1, 200) id;
CREATE TABLE orders (reference text UNIQUE, customer text, confirmed boolean DEFAULT false);
INSERT INTO orders VALUES ('10000', '1', true);
INSERT INTO orders SELECT NULL, id, true FROM generate_series(1, :orders) id;
CREATE INDEX orders_by_customer ON orders (md5(customer));
CREATE INDEX outbox ON orders (reference) WHERE NOT confirmed;
ANALYZE products, orders;
