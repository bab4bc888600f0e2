/** Request statistics of the RESP server: counters, metrics, spans and the slow log. */
@NullMarked
package io.synap.server.transport.resp.stats;

import org.jspecify.annotations.NullMarked;
