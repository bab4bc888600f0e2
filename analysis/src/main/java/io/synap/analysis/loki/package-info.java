/** The query API of Loki, for Grafana and logcli. */
@NullMarked
package io.synap.analysis.loki;

import org.jspecify.annotations.NullMarked;
