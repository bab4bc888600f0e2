/** What the RESP server records about its requests: counters, metrics, spans and the slow log. */
@NullMarked
package io.synap.server.transport.resp.stats;

import org.jspecify.annotations.NullMarked;
