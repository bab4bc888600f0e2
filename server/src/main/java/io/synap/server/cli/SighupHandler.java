package io.synap.server.cli;

import io.synap.server.config.ConfigException;
import io.synap.server.lifecycle.SynapServer;
import java.util.function.Supplier;
import org.jline.utils.Signals;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reloads the configuration at SIGHUP, as operators expect of a service. Without this, the JVM would stop. */
final class SighupHandler {
    private static final Logger LOG = LoggerFactory.getLogger(SighupHandler.class);

    private SighupHandler() {}

    static void install(Supplier<@Nullable SynapServer> runningServer) {
        var _ = Signals.register("HUP", () -> {
            try {
                SynapServer server = runningServer.get();
                if (server != null) {
                    server.reload();
                }
                // The previous configuration stays in effect.
            } catch (ConfigException e) {
                LOG.error("the configuration was not reloaded: {}", e.getMessage());
            }
        });
    }
}
