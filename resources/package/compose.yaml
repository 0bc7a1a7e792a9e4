# A private server on port 443. See "Docker and Podman" in containers.md.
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
    read_only: true
    restart: unless-stopped
    stop_grace_period: 1m
volumes:
  data:
  backup:
