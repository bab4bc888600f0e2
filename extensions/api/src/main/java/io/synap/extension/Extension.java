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
 * A server feature that stores its data in rooms and queues through the client API. Stateless.
 *
 * <p>The server reads the declarations at startup even if extensions are disabled, so only {@link #newService} may load
 * implementation classes.
 */
public interface Extension {
    /** @param contentSecurityPolicy empty for plain text; otherwise the text is HTML */
    record ErrorBody(String text, String contentSecurityPolicy) {}

    /** The name of the setting that enables the extension. */
    default String enablingSetting() {
        return "logs.enabled";
    }

    List<CommandSpec> commands();

    /**
     * Returns the storage flags of the extension's rooms and queues, keyed by the name segment between
     * {@link ReservedNames#PREFIX} and the project id.
     */
    Map<String, Set<ExtensionStorageFlag>> reservedNames();

    /** Creates the counters of one server. They become part of its {@link ExtensionContext}. */
    List<ExtensionMetrics> newMetrics();

    /**
     * Creates the service and registers a handler for each command, without starting background work. Called once per
     * server if the extension is enabled, on first use of any extension.
     */
    ExtensionService newService(ExtensionContext context, ExtensionHandler.Registry handlers);

    /**
     * Returns a custom HTTP error body for clients that cannot read RFC 9457 problem details, or null to use the
     * default.
     *
     * @param isPage whether a browser navigated to a public route
     */
    default @Nullable ErrorBody errorBody(String command, ErrorCode code, String detail, boolean isPage) {
        return null;
    }
}
