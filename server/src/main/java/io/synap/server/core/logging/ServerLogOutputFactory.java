package io.synap.server.core.logging;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.joran.spi.ConsoleTarget;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.SizeAndTimeBasedRollingPolicy;
import ch.qos.logback.core.util.FileSize;
import io.synap.server.config.LoggingConfig;
import io.synap.server.core.tls.OutboundTls;
import java.io.IOException;
import java.net.URI;
import java.util.Map;

/** Creates the outputs that a configuration asks for. Confined to one thread. */
final class ServerLogOutputFactory {
    private final LoggerContext context;
    private final LoggingConfig config;
    private final Map<String, String> environment;

    ServerLogOutputFactory(LoggerContext context, LoggingConfig config, Map<String, String> environment) {
        this.context = context;
        this.config = config;
        this.environment = environment;
    }

    /** @throws IOException if the output cannot be used; the message names the setting */
    ServerLogOutput open(OutboundTls tls, String version) throws IOException {
        CollectorAuthHeader authorization = CollectorAuthHeader.of(config);
        return switch (config.output()) {
            case STDERR -> standardError();
            case STDOUT -> console(ConsoleTarget.SystemOut, StandardStream.OUT);
            case FILE -> file();
            case HTTP -> {
                var _ = authorization.read();
                yield collector(new HttpLogSender(URI.create(config.url().orElseThrow()), authorization, tls));
            }
            case OTLP -> {
                var _ = authorization.read();
                yield collector(new OtlpLogSender(config.url(), authorization, environment, tls, version));
            }
        };
    }

    LogbackAppenderOutput standardError() {
        return console(ConsoleTarget.SystemErr, StandardStream.ERR);
    }

    private LogbackAppenderOutput console(ConsoleTarget target, StandardStream stream) {
        ConsoleAppender<ILoggingEvent> appender = new ConsoleAppender<>();
        appender.setTarget(target.getName());
        return startOutput(appender, stream.isTerminal(environment));
    }

    /** Starts an appender with the configured format, and wraps it as an output. */
    LogbackAppenderOutput startOutput(OutputStreamAppender<ILoggingEvent> appender, boolean isTerminal) {
        appender.setContext(context);
        appender.setEncoder(encoder(isTerminal));
        appender.start();
        return new LogbackAppenderOutput(appender);
    }

    private LogCollectorOutput collector(ServerLogSender sender) {
        return new LogCollectorOutput(
                sender, new LoggingErrorReporter(context, standardError().appender()));
    }

    private LogbackAppenderOutput file() throws IOException {
        RollingFileAppender<ILoggingEvent> appender = new RollingFileAppender<>();
        appender.setContext(context);
        appender.setFile(config.file().toString());
        SizeAndTimeBasedRollingPolicy<ILoggingEvent> rollingPolicy = new SizeAndTimeBasedRollingPolicy<>();
        rollingPolicy.setContext(new LogRotationContext(context));
        rollingPolicy.setParent(appender);
        rollingPolicy.setFileNamePattern(config.file() + ".%d{yyyy-MM-dd}.%i.gz");
        rollingPolicy.setMaxFileSize(new FileSize(config.fileBytesMax()));
        rollingPolicy.setMaxHistory(config.filesDaysMax());
        rollingPolicy.setTotalSizeCap(new FileSize(config.filesBytesMax()));
        rollingPolicy.setCleanHistoryOnStart(true);
        rollingPolicy.start();
        appender.setRollingPolicy(rollingPolicy);
        LogbackAppenderOutput output = startOutput(appender, /* isTerminal= */ false);
        if (!appender.isStarted()) {
            throw new IOException("logging.file: '" + config.file() + "' cannot be written");
        }
        return output;
    }

    private Encoder<ILoggingEvent> encoder(boolean isTerminal) {
        Encoder<ILoggingEvent> encoder = switch (config.format()) {
            case AUTO -> isTerminal ? new LogbackTextEncoder() : new LogbackJsonEncoder();
            case JSON -> new LogbackJsonEncoder();
            case TEXT -> new LogbackTextEncoder();
        };
        encoder.setContext(context);
        encoder.start();
        return encoder;
    }
}
