package io.synap.server.core.sentry;

import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.StackTraceElementProxy;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.metrics.FiringAlert;
import io.synap.extension.redaction.TextRedactor;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.extension.text.TextTruncation;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Builds the payloads of Sentry events. Stateless. They contain only message templates, code identifiers and numbers.
 * Log arguments, exception messages and the labels of custom metrics can contain user data, so they are omitted.
 */
final class SentryEventPayloads {
    static final String EXCEPTION = "exception";

    private static final int CAUSES_MAX = 5;
    private static final int FRAMES_MAX = 50;

    private SentryEventPayloads() {}

    /** @param template the message of a log line, without its arguments */
    static ObjectNode error(String logger, String template, @Nullable IThrowableProxy thrown) {
        ObjectNode event = event(logger, "error", template);
        if (thrown != null) {
            ArrayNode values = event.putObject(EXCEPTION).putArray("values");
            // Sentry wants the oldest cause and the oldest frame first.
            for (IThrowableProxy cause = thrown;
                    cause != null && values.size() < CAUSES_MAX;
                    cause = cause.getCause()) {
                exception(cause, values.insertObject(0));
            }
        }
        return event;
    }

    private static void exception(IThrowableProxy thrown, ObjectNode json) {
        json.put("type", thrown.getClassName());
        StackTraceElementProxy[] stack = thrown.getStackTraceElementProxyArray();
        if (stack.length == 0) {
            return;
        }
        ArrayNode frames = json.putObject("stacktrace").putArray("frames");
        for (int i = Math.min(stack.length, FRAMES_MAX) - 1; i >= 0; i--) {
            StackTraceElement frame = stack[i].getStackTraceElement();
            ObjectNode added = frames.addObject()
                    .put("module", frame.getClassName())
                    .put("function", frame.getMethodName())
                    .put("filename", frame.getFileName())
                    .put("in_app", frame.getClassName().startsWith(SentryReporter.PACKAGE_PREFIX));
            if (frame.getLineNumber() > 0) {
                added.put("lineno", frame.getLineNumber());
            }
        }
    }

    static ObjectNode alert(FiringAlert alert) {
        ObjectNode event =
                event("performance", alert.severity().equals("critical") ? "error" : alert.severity(), alert.summary());
        // The summary contains varying numbers, so without a fingerprint Sentry would open an issue per event. Hashing
        // hides the labels.
        event.putArray("fingerprint").add(SnakeCaseJson.digest(alert.project(), alert.rule(), alert.labels()));
        event.putObject("tags").put("project", alert.project()).put("rule", alert.rule());
        event.putObject("extra").put("value", alert.value());
        return event;
    }

    private static ObjectNode event(String logger, String level, String message) {
        ObjectNode event =
                SnakeCaseJson.MAPPER.createObjectNode().put("logger", logger).put("level", level);
        event.putObject("logentry")
                .put(
                        "formatted",
                        TextTruncation.line(new TextRedactor(TextRedactor.settings(/* personal= */ true, Map.of()))
                                .apply(message)));
        return event;
    }
}
