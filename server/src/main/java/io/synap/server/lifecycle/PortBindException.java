package io.synap.server.lifecycle;

import java.io.IOException;
import java.util.Objects;

/** A port could not be opened. The message names the settings and says what to do. */
final class PortBindException extends IOException {
    /** @param edge the section of its settings: {@code http} or {@code resp} */
    PortBindException(String edge, String host, int port, Throwable failure) {
        super(
                "cannot listen on " + host + ":" + port + ", "
                        + advice(edge, Objects.toString(failure.getMessage(), failure.toString())),
                failure);
    }

    /** @param reason the message of the operating system */
    private static String advice(String edge, String reason) {
        String otherPort = "choose another port with --" + edge + "-port (" + edge + ".port)";
        if (reason.contains("in use")) {
            return "the port is in use: stop the program that listens there, or " + otherPort;
        }
        if (reason.contains("ermission denied")) {
            return "only root may use this port: " + otherPort + ", from 1024 up";
        }
        return reason.contains("assign requested address")
                ? "this machine does not have the address: correct " + edge + ".host"
                : reason + ": check " + edge + ".host and " + edge + ".port";
    }
}
