# A shop: the web service stores orders and queues them, and the worker has each one charged.
# make_images.py builds the four images.
name: shop

x-web: &web
  image: shop-web
  pull_policy: never
  volumes: ["./web.py:/app/web.py:ro"]
  secrets: [db-password]

services:
  db:
    image: shop-db
    pull_policy: never
    environment:
      POSTGRES_PASSWORD_FILE: /run/secrets/db-password
    secrets: [db-password]
    volumes: ["db-data:/var/lib/postgresql/data"]
    restart: unless-stopped
    healthcheck:
      test: [CMD, pg_isready, -h, 127.0.0.1]
  queue:
    image: shop-queue
    pull_policy: never
    restart: unless-stopped
  migrate:
    <<: *web
    command: [migrate]
    depends_on:
      db: {condition: service_healthy}
  web:
    <<: *web
    ports: ["8080:8000"]
    restart: unless-stopped
    depends_on:
      migrate: {condition: service_completed_successfully}
      queue: {condition: service_started}
  worker:
    image: shop-worker
    pull_policy: never
    read_only: true
    restart: unless-stopped
    depends_on: [queue, web]

volumes:
  db-data:

secrets:
  db-password:
    file: db-password
