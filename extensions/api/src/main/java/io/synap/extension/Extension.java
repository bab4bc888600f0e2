package io.synap.extension;

import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.metrics.ExtensionMetrics;
import io.synap.extension.storage.ExtensionStorageFlag;
import io.synap.extension.storage.ReservedNames;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.error.ErrorCode;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A feature that keeps its data in the server's rooms and queues, as a client. Stateless.
 *
 * <p>The server reads the declarations when it starts, also if extensions are switched off. So only {@link #newService} may load the
 * implementation.
 */
public interface Extension {
    /** @param contentSecurityPolicy empty for plain text; otherwise the text is HTML */
    record ErrorBody(String text, String contentSecurityPolicy) {}

    List<CommandSpec> commands();

    /** The rooms and queues that need special treatment, by their name after {@link ReservedNames#PREFIX} and before the project. */
    Map<String, Set<ExtensionStorageFlag>> reservedNames();

    /** Creates the counters of one server. They become part of its {@link ExtensionContext}. */
    List<ExtensionMetrics> newMetrics();

    /** Called once for a server, at the first use of any extension. It adds a handler for each command, and starts nothing. */
    ExtensionService newService(ExtensionContext context, ExtensionHandler.Registry handlers);

    /**
     * The body of an HTTP error for clients that cannot read RFC 9457 problems; null for all others.
     *
     * @param isPage whether a browser has navigated to a public route
     */
    default @Nullable ErrorBody errorBody(String command, ErrorCode code, String detail, boolean isPage) {
        return null;
    }
}
