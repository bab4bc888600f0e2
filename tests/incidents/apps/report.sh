#!/bin/sh
# A periodic job, which logs in the format of syslog.
say() { echo "$(date '+%b %e %T') shop report[$$]: $*"; }

while sleep "$1"; do
    say 'starting the catalogue report'
    if result=$(psql -h 127.0.0.1 -Atc 'SELECT count(*) FROM products' 2>&1); then
        say "exported $result products"
    else
        say "export failed: $result"
    fi
done
