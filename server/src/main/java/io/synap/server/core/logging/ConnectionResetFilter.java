package io.synap.server.core.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;

/**
 * Drops the error that Vert.x logs if a peer resets a connection that has no exception handler yet, such as during an upgrade. That is no
 * error of this server, and the connection's owner sees the close. Stateless.
 */
final class ConnectionResetFilter extends Filter<ILoggingEvent> {
    private static final String LOGGER = "io.vertx.core.net.impl.ConnectionBase";

    @Override
    public FilterReply decide(ILoggingEvent event) {
        return event.getLoggerName().equals(LOGGER)
                        && String.valueOf(event.getMessage()).contains("Connection reset")
                ? FilterReply.DENY
                : FilterReply.NEUTRAL;
    }
}
