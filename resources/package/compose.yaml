# A private server on port 443. See "Docker and Podman" in install.md.
# Before the first start, run: docker volume create px_backup
services:
  px:
    image: px
    pull_policy: never # scripts/package builds the image
    command: up --setup --web :8443 --acme --web-push --backup /backup
    environment:
      PX_WEB_URL: ${PX_WEB_URL:?set the public URL, such as https://chat.example.org}
      PX_RESTORE: ${PX_RESTORE:-off}
    ports: ["443:8443"]
    volumes: ["data:/data", "backup:/backup"]
    working_dir: /backup # for the files of px export and px import
    healthcheck:
      test: [CMD, /px, status]
      interval: 30s
      timeout: 25s
      start_period: 5m # a restore precedes the start
    read_only: true
    restart: unless-stopped
    stop_grace_period: 1m
volumes:
  data:
  backup: # docker compose down -v deletes no external volume
    external: true
    name: px_backup
