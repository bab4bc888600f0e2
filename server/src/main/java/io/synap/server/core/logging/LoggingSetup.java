package io.synap.server.core.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import io.synap.server.config.LogLevel;
import io.synap.server.config.LogOutput;
import io.synap.server.config.LoggingConfig;
import io.synap.server.core.tls.OutboundTls;
import io.synap.server.core.tracing.OtelSdkLogger;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.LoggerFactory;

/** Configures logging. Thread-safe. */
public final class LoggingSetup {
    private static final ServerLogCounters COUNTS = new ServerLogCounters();
    private static final String MAIN_APPENDER = "queue";
    /** The name of the appender that copies lines to standard error until the server has started. */
    private static final String STARTUP_APPENDER = "start";

    private LoggingSetup() {}

    /**
     * Applies a configuration. Until {@link #started} is called, lines also go to standard error.
     *
     * @param version the server version
     * @throws IOException if the output cannot be used; lines then go to standard error
     */
    public static void start(LoggingConfig config, OutboundTls tls, String version) throws IOException {
        OtelSdkLogger.silence();
        start(context(), config, System.getenv(), tls, version);
        logUncaughtExceptions();
    }

    /** Logs the exception of each thread that dies, unless the thread has its own handler. This affects the whole process. */
    public static void logUncaughtExceptions() {
        Logger log = context().getLogger(LoggingSetup.class);
        Thread.setDefaultUncaughtExceptionHandler((thread, uncaught) -> log.error(
                "thread {} died of an uncaught exception",
                thread.getName().isEmpty() ? "#" + thread.threadId() : thread.getName(),
                uncaught));
    }

    static void start(
            LoggerContext context,
            LoggingConfig config,
            Map<String, String> environment,
            OutboundTls tls,
            String version)
            throws IOException {
        ServerLogOutputFactory outputs = new ServerLogOutputFactory(context, config, environment);
        context.reset();
        context.getStatusManager()
                .add(new LoggingErrorReporter(context, outputs.standardError().appender()));
        boolean isStandardError = config.output() == LogOutput.STDERR;
        setLevels(context, config);
        if (isStandardError) {
            addMainAppender(context, outputs.standardError());
        } else {
            addAsyncAppender(context, STARTUP_APPENDER, outputs.standardError(), new ServerLogCounters());
            addMainAppender(context, outputs.open(tls, version));
        }
    }

    /** Stops copying lines to standard error, once the server has started. */
    public static void started() {
        started(context());
    }

    static void started(LoggerContext context) {
        Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        Appender<ILoggingEvent> startupAppender = root.getAppender(STARTUP_APPENDER);
        if (startupAppender != null) {
            root.detachAppender(startupAppender);
            startupAppender.stop();
        }
    }

    /** @throws IOException if the file with the collector's credentials cannot be used */
    public static void check(LoggingConfig config) throws IOException {
        var _ = CollectorAuthHeader.of(config).read();
    }

    /** Changes the levels, unless an application that embeds the server has configured the logging. */
    public static void setLevels(LoggingConfig config) {
        if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context
                && context.getLogger(Logger.ROOT_LOGGER_NAME).getAppender(MAIN_APPENDER) instanceof AsyncLogAppender) {
            setLevels(context, config);
        }
    }

    /** Logs only warnings and errors, for a command that prints its own result. */
    public static void quiet() {
        context().getLogger("io.synap").setLevel(Level.WARN);
    }

    /** Returns the counts of written and dropped lines since the process started. */
    public static ServerLogCounters counts() {
        return COUNTS;
    }

    /** Writes all waiting lines, for a limited time, and stops logging. Must be the last step of a server's shutdown. */
    public static void stop() {
        context().stop();
    }

    /** Adds the main output, whose lines are counted in the metrics. */
    static void addMainAppender(LoggerContext context, ServerLogOutput output) {
        addAsyncAppender(context, MAIN_APPENDER, output, COUNTS);
    }

    private static void addAsyncAppender(
            LoggerContext context, String name, ServerLogOutput output, ServerLogCounters counts) {
        AsyncLogAppender appender = new AsyncLogAppender(context, name, output, counts);
        appender.addFilter(new DuplicateWarningFilter());
        appender.addFilter(new ConnectionResetFilter());
        appender.start();
        context.getLogger(Logger.ROOT_LOGGER_NAME).addAppender(appender);
    }

    static void setLevels(LoggerContext context, LoggingConfig config) {
        Level serverLevel = level(config.level());
        Map<String, Level> levels = new HashMap<>();
        // Debug output of libraries does not help operators, and slows the server down.
        levels.put(Logger.ROOT_LOGGER_NAME, serverLevel.isGreaterOrEqual(Level.INFO) ? serverLevel : Level.INFO);
        // Ratis warns about every failed attempt to reach a member. The cluster code logs the relevant events itself.
        levels.put("org.apache.ratis", Level.ERROR);
        // Hazelcast is equally noisy. Its Kubernetes client stays at WARN, because nothing else reports refusals by the
        // Kubernetes API.
        levels.put("com.hazelcast", Level.ERROR);
        levels.put("com.hazelcast.kubernetes.KubernetesClient", Level.WARN);
        levels.put("io.vertx.core.eventbus.impl.clustered", Level.ERROR);
        levels.put("io.synap", serverLevel);
        config.levels().forEach((name, level) -> levels.put(name, level(level)));
        // A logger without a level inherits the level of its package.
        context.getLoggerList().forEach(logger -> logger.setLevel(levels.get(logger.getName())));
        levels.forEach((name, level) -> context.getLogger(name).setLevel(level));
    }

    private static Level level(LogLevel level) {
        return Level.toLevel(level.name());
    }

    private static LoggerContext context() {
        return (LoggerContext) LoggerFactory.getILoggerFactory();
    }
}
