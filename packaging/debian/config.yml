# Settings of the service synap. This file only needs what differs from the defaults:
# /usr/share/doc/synap/config.yml lists all settings. Then run
# systemctl reload synap; some settings need a restart.

persistence:
  dir: /var/lib/synap

logging:
  format: text
