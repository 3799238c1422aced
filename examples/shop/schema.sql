CREATE TABLE payments (
    id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    order_id uuid NOT NULL,
    cents integer NOT NULL,
    idempotency_key uuid UNIQUE  -- optional: only mended.py sends one
);
