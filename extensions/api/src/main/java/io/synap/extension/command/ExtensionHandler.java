package io.synap.extension.command;

import io.synap.protocol.command.CommandSpec;
import java.io.IOException;

/** Executes a {@link CommandSpec}, on a thread that may wait. Thread-safe. */
public interface ExtensionHandler {
    /** Collects the handlers while the services are created. Confined to that thread. */
    interface Registry {
        void add(CommandSpec command, ExtensionHandler handler);
    }

    /**
     * Returns the answer. The code of a {@code SynapException} or a {@code SynapClientException} reaches the caller.
     *
     * @throws IOException if the body cannot be read; the caller gets MALFORMED
     */
    ExtensionReply handle(ExtensionRequest request) throws IOException;
}
