# One engine with PostgreSQL. Put ADMIN_API_KEY and DATABASE_PASSWORD into a file `.env` beside this one, and run `docker compose up`.
# `openssl rand -hex 32` makes a good value for each.
services:
  sutra:
    build: .
    restart: unless-stopped
    depends_on: { database: { condition: service_healthy } }
    ports: ['127.0.0.1:8080:8080']
    volumes: ['./sutra.yaml:/etc/sutra/sutra.yaml:ro']
    environment:
      SUTRA_CONFIG: /etc/sutra/sutra.yaml
      SUTRA_DATASOURCE_URL: postgres://sutra@database/sutra
      SUTRA_DATASOURCE_PASSWORD: env:DATABASE_PASSWORD
      # The engine listens on every address, so it needs a key even with the sutra.yaml of a project.
      SUTRA_AUTH_MODE: required
      SUTRA_ADMIN_API_KEY: env:ADMIN_API_KEY
      DATABASE_PASSWORD: ${DATABASE_PASSWORD:?}
      ADMIN_API_KEY: ${ADMIN_API_KEY:?}
    read_only: true
    cap_drop: [ALL]
    stop_grace_period: 40s
  database:
    image: postgres:18
    restart: unless-stopped
    environment:
      POSTGRES_USER: sutra
      POSTGRES_PASSWORD: ${DATABASE_PASSWORD:?}
    volumes: ['database:/var/lib/postgresql']
    # The check uses TCP, because the server that sets up a new database listens only on its socket.
    healthcheck: { test: [CMD, pg_isready, --host, 127.0.0.1, --username, sutra], interval: 2s, retries: 30 }
volumes:
  database: {}
