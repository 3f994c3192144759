CREATE TABLE customer (id text PRIMARY KEY, email text NOT NULL UNIQUE);
SELECT sutra_grant(current_user, 'message', 'acme/subscription/signups');
