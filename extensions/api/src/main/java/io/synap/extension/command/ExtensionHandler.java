package io.synap.extension.command;

import io.synap.protocol.command.CommandSpec;
import java.io.IOException;

/** Executes a {@link CommandSpec} on a thread that may block. Thread-safe. */
public interface ExtensionHandler {
    /** Collects the handlers while the services are created. Confined to that thread. */
    interface Registry {
        void add(CommandSpec command, ExtensionHandler handler);
    }

    /**
     * Returns the reply. The error code of a {@code SynapException} or {@code SynapClientException} is propagated to
     * the caller.
     *
     * @throws IOException if the body cannot be read; the caller receives MALFORMED
     */
    ExtensionReply handle(ExtensionRequest request) throws IOException;
}
