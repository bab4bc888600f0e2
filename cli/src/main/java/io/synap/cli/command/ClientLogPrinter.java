package io.synap.cli.command;

import java.io.PrintStream;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;

/** Prints the log of the Java client as notes, such as that a subscription has lost its connection. Thread-safe. */
public final class ClientLogPrinter extends Handler {
    /** A strong reference, because a garbage-collected logger loses its handlers. */
    private static final Logger CLIENT = Logger.getLogger("io.synap.client");

    private final PrintStream err;

    ClientLogPrinter(PrintStream err) {
        this.err = err;
    }

    /** Replaces the default java.util.logging output of the client. Idempotent. */
    public static synchronized void install() {
        if (CLIENT.getUseParentHandlers()) {
            CLIENT.setUseParentHandlers(false);
            CLIENT.addHandler(new ClientLogPrinter(System.err));
        }
    }

    @Override
    public void publish(LogRecord line) {
        String text = new SimpleFormatter().formatMessage(line);
        // Two messages are suppressed, because the command reports its own error if they matter: a failed connect, and
        // WebSocket close code 4401, after which the client authenticates again or fails.
        if (!text.startsWith("cannot connect") && !text.contains("closed by the server: 4401")) {
            err.println("note: " + text + (line.getThrown() == null ? "" : ": " + line.getThrown()));
        }
    }

    @Override
    public void flush() {
        err.flush();
    }

    @Override
    public void close() {
        flush();
    }
}
