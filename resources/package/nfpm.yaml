# The .deb and the .rpm, made by nfpm in a folder with px, LICENSE, man, completion, monitoring and package.
name: px
arch: ${ARCH}
platform: linux
version: ${VERSION}
version_schema: none
section: net
maintainer: The Positivity Exchange authors <px@localhost>
license: MIT
description: |
  chat in rooms from a terminal, on a cluster of your own
  A server and a terminal client. Nothing runs until you enable the units px-shard@NAME and px-router.
rpm:
  buildhost: localhost
  summary: chat in rooms from a terminal, on a cluster of your own
umask: 0o022
scripts:
  postinstall: package/installed
  preremove: package/removing
  postremove: package/removed
contents:
  - {src: px, dst: /usr/bin/px}
  - {src: package/backup, dst: /usr/lib/px/backup}
  - {src: package/px.conf, dst: /etc/px.conf, type: config|noreplace, file_info: {mode: 0600}}
  - {src: "package/px-*", dst: /usr/lib/systemd/system/}
  - {src: package/px.target, dst: /usr/lib/systemd/system/}
  - {src: ../px.target, dst: /usr/lib/systemd/system/var-lib-px.mount.wants/px.target, type: symlink}
  - {src: "monitoring/*", dst: /usr/share/px/monitoring/}
  - {src: "man/*", dst: /usr/share/man/man1/}
  - {src: completion/px.bash, dst: /usr/share/bash-completion/completions/px}
  - {src: completion/px.fish, dst: /usr/share/fish/vendor_completions.d/px.fish}
  - {src: completion/_px, dst: /usr/share/zsh/vendor-completions/_px, packager: deb}
  - {src: completion/_px, dst: /usr/share/zsh/site-functions/_px, packager: rpm}
  - {src: LICENSE, dst: /usr/share/doc/px/copyright, packager: deb}
  - {src: LICENSE, dst: /usr/share/licenses/px/LICENSE, type: license, packager: rpm}
