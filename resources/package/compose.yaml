# A private server on port 443. See "Docker and Podman" in install.md.
services:
  px:
    image: px
    pull_policy: never # scripts/package builds the image
    command: up --setup --web :8443 --acme --web-push
    environment:
      PX_WEB_URL: ${PX_WEB_URL:?set the public URL, such as https://chat.example.org}
    ports: ["443:8443"]
    volumes: ["data:/data"]
    read_only: true
    restart: unless-stopped
    stop_grace_period: 1m
volumes:
  data:
