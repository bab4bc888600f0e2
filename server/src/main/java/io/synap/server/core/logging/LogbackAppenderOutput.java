package io.synap.server.core.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.OutputStreamAppender;
import java.util.List;
import java.util.concurrent.CountDownLatch;

/** Writes lines with an appender of Logback: to standard error, to standard output or to a file. */
record LogbackAppenderOutput(OutputStreamAppender<ILoggingEvent> appender) implements ServerLogOutput {
    @Override
    public int write(List<ILoggingEvent> lines, CountDownLatch stopping) {
        lines.forEach(appender::doAppend);
        return lines.size();
    }

    @Override
    public void close() {
        appender.stop();
    }
}
