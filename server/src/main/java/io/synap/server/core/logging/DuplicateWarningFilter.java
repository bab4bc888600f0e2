package io.synap.server.core.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Logs each message of OSHI, the host metrics library, only once; otherwise it would repeat them at every scrape.
 * Thread-safe.
 */
final class DuplicateWarningFilter extends Filter<ILoggingEvent> {
    private static final String LIBRARY = "oshi.";
    private static final int MESSAGES_MAX = 1000;

    private final Set<String> logged = ConcurrentHashMap.newKeySet();

    @Override
    public FilterReply decide(ILoggingEvent event) {
        if (!event.getLoggerName().startsWith(LIBRARY)) {
            return FilterReply.NEUTRAL;
        }
        boolean isNew = logged.size() < MESSAGES_MAX && logged.add(event.getLoggerName() + event.getMessage());
        return isNew ? FilterReply.NEUTRAL : FilterReply.DENY;
    }
}
