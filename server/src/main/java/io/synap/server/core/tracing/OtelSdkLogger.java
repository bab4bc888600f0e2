package io.synap.server.core.tracing;

import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/** The OpenTelemetry SDK's own logger, which logs every failed export. Thread-safe. */
public final class OtelSdkLogger {
    private static boolean isSilenced;

    /** The field keeps the weakly referenced logger alive. */
    private static @Nullable Logger logger;

    private OtelSdkLogger() {}

    /** Turns the logger off once an SDK is built. This affects the whole process, so an embedded server does not call it. */
    public static synchronized void silence() {
        isSilenced = true;
    }

    static synchronized void configure() {
        if (isSilenced && logger == null) {
            logger = Logger.getLogger("io.opentelemetry");
            logger.setLevel(Level.OFF);
        }
    }
}
