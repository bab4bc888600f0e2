package io.synap.server.simulation.cluster;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.StackTraceElementProxy;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import io.netty.util.IllegalReferenceCountException;
import io.synap.server.simulation.runtime.SimulatedProcess;
import java.util.Arrays;
import java.util.ConcurrentModificationException;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Writes the log of each live simulated process to the trace of its run, under the name of its host. Stateless. */
public final class ServerLogAppender extends UnsynchronizedAppenderBase<ILoggingEvent> {
    private static final String NAME = "simulation";
    private static final int FRAMES_MAX = 6;

    private ServerLogAppender() {}

    /**
     * Replaces the JVM's log output, unless that has been done. The call must precede all runs, because the default
     * output starts a thread.
     */
    public static void install() {
        Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        if (root.getAppender(NAME) == null) {
            root.detachAndStopAllAppenders();
            ServerLogAppender appender = new ServerLogAppender();
            appender.setName(NAME);
            appender.setContext(root.getLoggerContext());
            appender.start();
            root.addAppender(appender);
        }
    }

    @Override
    protected void append(ILoggingEvent event) {
        SimulatedProcess process = SimulatedProcess.currentOrNull();
        if (process == null || process.isCrashed()) {
            return;
        }
        StringBuilder line =
                new StringBuilder().append(event.getLevel()).append(' ').append(event.getFormattedMessage());
        for (IThrowableProxy cause = event.getThrowableProxy(); cause != null; cause = cause.getCause()) {
            line.append(": ").append(cause.getClassName()).append(": ").append(cause.getMessage());
            if (cause.getCause() == null && event.getLevel().isGreaterOrEqual(Level.ERROR)) {
                Arrays.stream(cause.getStackTraceElementProxyArray())
                        .map(StackTraceElementProxy::getStackTraceElement)
                        .filter(frame -> frame.getClassName().startsWith("io.synap."))
                        .limit(FRAMES_MAX)
                        .forEach(frame -> line.append(" at ")
                                .append(frame.getFileName())
                                .append(':')
                                .append(frame.getLineNumber()));
            }
        }
        process.simulator().trace(process.host().name(), line.toString().replace('\n', ' '));
        if (event.getThrowableProxy() instanceof ThrowableProxy logged && isBug(logged.getThrowable())) {
            process.simulator().fail(new AssertionError(process.host() + " has logged " + line, logged.getThrowable()));
        }
    }

    /** An event loop logs the exceptions of its handlers and continues, so they end no thread. */
    private static boolean isBug(@Nullable Throwable e) {
        return e instanceof Error
                || e instanceof NullPointerException
                || e instanceof ClassCastException
                || e instanceof IndexOutOfBoundsException
                || e instanceof ConcurrentModificationException
                || e instanceof IllegalReferenceCountException
                || (e != null && isBug(e.getCause()));
    }
}
