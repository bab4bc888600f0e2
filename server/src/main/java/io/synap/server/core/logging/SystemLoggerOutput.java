package io.synap.server.core.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import java.util.List;
import java.util.concurrent.CountDownLatch;

/** Forwards lines to {@link System.Logger}, which the application connects to its logging library. Stateless. */
final class SystemLoggerOutput implements ServerLogOutput {
    @Override
    public int write(List<ILoggingEvent> lines, CountDownLatch stopping) {
        for (ILoggingEvent line : lines) {
            Throwable thrown = line.getThrowableProxy() instanceof ThrowableProxy proxy ? proxy.getThrowable() : null;
            System.getLogger(line.getLoggerName()).log(level(line), line.getFormattedMessage(), thrown);
        }
        return lines.size();
    }

    private static System.Logger.Level level(ILoggingEvent line) {
        return switch (line.getLevel().toInt()) {
            case Level.ERROR_INT -> System.Logger.Level.ERROR;
            case Level.WARN_INT -> System.Logger.Level.WARNING;
            case Level.INFO_INT -> System.Logger.Level.INFO;
            case Level.DEBUG_INT -> System.Logger.Level.DEBUG;
            default -> System.Logger.Level.TRACE;
        };
    }

    @Override
    public void close() {}
}
