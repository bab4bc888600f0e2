/** The query API of Loki, for Grafana and logcli. */
@NullMarked
package io.synap.logs.query.loki;

import org.jspecify.annotations.NullMarked;
