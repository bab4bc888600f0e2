package io.synap.server.lifecycle;

import java.io.IOException;
import java.util.Objects;

/** A port could not be opened. The message names the settings and says what to do. */
final class PortBindException extends IOException {
    /** @param section the listener's configuration section: {@code http} or {@code resp} */
    PortBindException(String section, String host, int port, Throwable failure) {
        super(
                "cannot listen on " + host + ":" + port + ", "
                        + advice(section, Objects.toString(failure.getMessage(), failure.toString())),
                failure);
    }

    /** @param reason the message of the operating system */
    private static String advice(String section, String reason) {
        String otherPort = "choose another port with --" + section + "-port (" + section + ".port)";
        if (reason.contains("in use")) {
            return "the port is in use: stop the program that listens there, or " + otherPort;
        }
        if (reason.contains("ermission denied")) {
            return "only root may use this port: " + otherPort + ", from 1024 up";
        }
        return reason.contains("assign requested address")
                ? "this machine does not have the address: correct " + section + ".host"
                : reason + ": check " + section + ".host and " + section + ".port";
    }
}
