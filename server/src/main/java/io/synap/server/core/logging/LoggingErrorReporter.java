package io.synap.server.core.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.status.Status;
import ch.qos.logback.core.status.StatusListener;

/**
 * Reports logging failures on standard error, because the log output itself may be failing. The reports ignore the
 * configured level. Thread-safe.
 */
final class LoggingErrorReporter implements StatusListener {
    private final LoggerContext context;
    private final Appender<ILoggingEvent> standardError;

    LoggingErrorReporter(LoggerContext context, Appender<ILoggingEvent> standardError) {
        this.context = context;
        this.standardError = standardError;
    }

    void print(Level level, String message) {
        standardError.doAppend(new LoggingEvent(
                LoggingErrorReporter.class.getName(),
                context.getLogger(LoggingErrorReporter.class),
                level,
                message,
                null,
                null));
    }

    /** Reports Logback's internal errors, such as a full disk. */
    @Override
    public void addStatusEvent(Status status) {
        if (status.getLevel() == Status.ERROR) {
            Throwable reason = status.getThrowable();
            print(Level.ERROR, status.getMessage() + (reason == null ? "" : ": " + reason));
        }
    }
}
