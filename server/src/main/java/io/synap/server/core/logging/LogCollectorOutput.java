package io.synap.server.core.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Sends lines to a collector until it accepts them, and reports on standard error when it starts to fail, and when it
 * works again. Confined to the queue's thread.
 */
final class LogCollectorOutput implements ServerLogOutput {
    private static final long GATHER_MILLIS = 1000;
    private static final long PAUSE_MILLIS_MAX = 30_000;

    private final ServerLogSender sender;
    private final LoggingErrorReporter notices;
    private boolean failing;

    LogCollectorOutput(ServerLogSender sender, LoggingErrorReporter notices) {
        this.sender = sender;
        this.notices = notices;
    }

    @Override
    public long lingerMillis() {
        return GATHER_MILLIS;
    }

    @Override
    public int write(List<ILoggingEvent> lines, CountDownLatch stopping) throws InterruptedException {
        if (lines.isEmpty()) {
            return 0;
        }
        long pauseMillis = GATHER_MILLIS;
        while (true) {
            try {
                sender.send(lines);
                works();
                return lines.size();
            } catch (ServerLogSender.RefusedException refused) {
                fails(refused);
                return 0;
            } catch (IOException failed) {
                fails(failed);
            }
            if (stopping.await(pauseMillis, TimeUnit.MILLISECONDS)) {
                return 0;
            }
            pauseMillis = Math.min(2 * pauseMillis, PAUSE_MILLIS_MAX);
        }
    }

    private void works() {
        if (failing) {
            failing = false;
            notices.print(Level.INFO, "log lines are sent again");
        }
    }

    private void fails(IOException reason) {
        if (!failing) {
            failing = true;
            notices.print(Level.ERROR, "log lines cannot be sent, and some may be lost: " + reason.getMessage());
        }
    }

    @Override
    public void close() {
        sender.close();
    }
}
