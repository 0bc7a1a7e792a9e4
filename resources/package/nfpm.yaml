# The .deb and the .rpm, made by nfpm in a folder with px, the licences, man, completion, monitoring, docs and package.
#
# Distributions have an unrelated package px, which also installs /usr/bin/px. Keep px.conf unchanged, or dpkg prompts
# wherever that file was edited.
name: positivity-exchange
arch: ${ARCH}
platform: linux
version: ${VERSION}
version_schema: none
section: net
maintainer: The Positivity Exchange authors <px@localhost>
license: MIT
description: |
  self-hosted chat server and terminal client
  Users connect with a terminal, SSH or a browser. Nothing runs until you run px setup, or enable the units yourself.
overrides:
  deb:
    conflicts: [px]
    depends: [ca-certificates, passwd, procps, tzdata] # passwd has useradd, and procps the /bin/kill in ExecReload
    suggests: [systemd] # the client does not need it
  rpm:
    conflicts: [px]
    depends: [/bin/sh, /usr/bin/getent, ca-certificates, coreutils, sed, shadow-utils, tzdata, util-linux]
    suggests: [systemd]
rpm:
  buildhost: localhost
  summary: self-hosted chat server and terminal client
umask: 0o022
scripts:
  preinstall: package/installing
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
  - {src: "docs/*", dst: /usr/share/doc/positivity-exchange/}
  - {src: "man/*", dst: /usr/share/man/man1/}
  - {src: completion/px.bash, dst: /usr/share/bash-completion/completions/px}
  - {src: completion/px.fish, dst: /usr/share/fish/vendor_completions.d/px.fish}
  - {src: completion/_px, dst: /usr/share/zsh/vendor-completions/_px, packager: deb}
  - {src: completion/_px, dst: /usr/share/zsh/site-functions/_px, packager: rpm}
  - {src: copyright, dst: /usr/share/doc/positivity-exchange/copyright, packager: deb}
  - {src: LICENSE, dst: /usr/share/licenses/positivity-exchange/LICENSE, type: license, packager: rpm}
  - {src: THIRD-PARTY-LICENSES, dst: /usr/share/licenses/positivity-exchange/THIRD-PARTY-LICENSES, type: license, packager: rpm}
