package io.synap.server.core.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Sends log lines to a collector, retrying with exponential backoff. Reports the first failure and the recovery on
 * standard error. Confined to the appender's writer thread.
 */
final class LogCollectorOutput implements ServerLogOutput {
    private static final long LINGER_MILLIS = 1000;
    private static final long BACKOFF_MILLIS_MAX = 30_000;

    private final ServerLogSender sender;
    private final LoggingErrorReporter errorReporter;
    private boolean failing;

    LogCollectorOutput(ServerLogSender sender, LoggingErrorReporter errorReporter) {
        this.sender = sender;
        this.errorReporter = errorReporter;
    }

    @Override
    public long lingerMillis() {
        return LINGER_MILLIS;
    }

    @Override
    public int write(List<ILoggingEvent> lines, CountDownLatch stopping) throws InterruptedException {
        if (lines.isEmpty()) {
            return 0;
        }
        long backoffMillis = LINGER_MILLIS;
        while (true) {
            try {
                sender.send(lines);
                onSuccess();
                return lines.size();
            } catch (ServerLogSender.RefusedException e) {
                onFailure(e);
                return 0;
            } catch (IOException e) {
                onFailure(e);
            }
            if (stopping.await(backoffMillis, TimeUnit.MILLISECONDS)) {
                return 0;
            }
            backoffMillis = Math.min(2 * backoffMillis, BACKOFF_MILLIS_MAX);
        }
    }

    private void onSuccess() {
        if (failing) {
            failing = false;
            errorReporter.print(Level.INFO, "log lines are sent again");
        }
    }

    private void onFailure(IOException reason) {
        if (!failing) {
            failing = true;
            errorReporter.print(Level.ERROR, "log lines cannot be sent, and some may be lost: " + reason.getMessage());
        }
    }

    @Override
    public void close() {
        sender.close();
    }
}
