package io.synap.server.core.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import io.synap.server.config.LogLevel;
import io.synap.server.config.LogOutput;
import io.synap.server.config.LoggingConfig;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.LoggerFactory;

/** Configures logging. Thread-safe. */
public final class LoggingSetup {
    private static final ServerLogCounters COUNTS = new ServerLogCounters();
    private static final String QUEUE = "queue";
    /** Copies the lines to standard error until the server has started. */
    private static final String START = "start";

    private LoggingSetup() {}

    /**
     * Applies a configuration. Until {@link #started}, lines are on standard error too.
     *
     * @param version of the server
     * @throws IOException if the output cannot be used; then lines are on standard error
     */
    public static void start(LoggingConfig config, String version) throws IOException {
        start(context(), config, System.getenv(), version);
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

    static void start(LoggerContext context, LoggingConfig config, Map<String, String> environment, String version)
            throws IOException {
        ServerLogOutputFactory outputs = new ServerLogOutputFactory(context, config);
        context.reset();
        context.getStatusManager()
                .add(new LoggingErrorReporter(context, outputs.standardError().appender()));
        boolean isStandardError = config.output() == LogOutput.STDERR;
        setLevels(context, config);
        if (isStandardError) {
            addQueue(context, outputs.standardError());
        } else {
            add(context, START, outputs.standardError(), new ServerLogCounters());
            addQueue(context, outputs.open(environment, version));
        }
    }

    /** The server has started: lines are only where the configuration says. */
    public static void started() {
        started(context());
    }

    static void started(LoggerContext context) {
        Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        Appender<ILoggingEvent> copies = root.getAppender(START);
        if (copies != null) {
            root.detachAppender(copies);
            copies.stop();
        }
    }

    /** @throws IOException if the file with the collector's credentials cannot be used */
    public static void check(LoggingConfig config) throws IOException {
        var _ = CollectorAuthHeader.of(config).read();
    }

    /** Changes the levels. */
    public static void setLevels(LoggingConfig config) {
        setLevels(context(), config);
    }

    /** Logs only warnings and errors, for a command that prints its own result. */
    public static void quiet() {
        context().getLogger("io.synap").setLevel(Level.WARN);
    }

    /** Counts the lines since the start of the process. */
    public static ServerLogCounters counts() {
        return COUNTS;
    }

    /** Writes all waiting lines, for a limited time, and stops logging. Must be the last step of a server's shutdown. */
    public static void stop() {
        context().stop();
    }

    /** Adds the output that is counted. */
    static void addQueue(LoggerContext context, ServerLogOutput output) {
        add(context, QUEUE, output, COUNTS);
    }

    private static void add(LoggerContext context, String name, ServerLogOutput output, ServerLogCounters counts) {
        AsyncLogAppender queue = new AsyncLogAppender(context, name, output, counts);
        queue.addFilter(new DuplicateWarningFilter());
        queue.addFilter(new ConnectionResetFilter());
        queue.start();
        context.getLogger(Logger.ROOT_LOGGER_NAME).addAppender(queue);
    }

    static void setLevels(LoggerContext context, LoggingConfig config) {
        Level own = level(config.level());
        Map<String, Level> levels = new HashMap<>();
        // Details of the libraries do not help operators, and slow the server down.
        levels.put(Logger.ROOT_LOGGER_NAME, own.isGreaterOrEqual(Level.INFO) ? own : Level.INFO);
        // It warns about each attempt to reach a member that is away; what matters is logged by the cluster.
        levels.put("org.apache.ratis", Level.ERROR);
        // The same holds for the grid. Only the refusals of the Kubernetes API have no other message.
        levels.put("com.hazelcast", Level.ERROR);
        levels.put("com.hazelcast.kubernetes.KubernetesClient", Level.WARN);
        levels.put("io.vertx.core.eventbus.impl.clustered", Level.ERROR);
        levels.put("io.synap", own);
        LoggerAliases.resolve(config.levels()).forEach((name, level) -> levels.put(name, level(level)));
        // Loggers without a level have that of their package.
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
