package io.synap.embedded.isolated;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.embedded.EmbeddedSynap;
import io.synap.server.config.ConfigException;
import io.synap.server.config.ConfigSource;
import io.synap.server.config.LoadedConfig;
import io.synap.server.core.logging.LoggingSetup;
import io.synap.server.core.logging.StartupLogConfigurator;
import io.synap.server.lifecycle.SynapServer;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Adapts the server to the types that the application can see. Thread-safe. */
public final class IsolatedServer implements EmbeddedSynap {
    private static final List<String> DEFAULTS =
            List.of("http.enabled=false", "resp.enabled=false", "replication.enabled=false");

    private final SynapServer server;

    /** Starts the server; see {@link EmbeddedSynap#start}. */
    public IsolatedServer(List<String> settings) throws IOException {
        StartupLogConfigurator.useSystemLogger();
        LoadedConfig loaded = load(settings);
        // This starts the log writer thread, which calls the application's logging and so needs its context class
        // loader.
        LoggingSetup.setLevels(loaded.config().logging());
        Thread thread = Thread.currentThread();
        ClassLoader previous = thread.getContextClassLoader();
        // Libraries find their services through the context class loader, and the server's threads inherit it.
        thread.setContextClassLoader(IsolatedServer.class.getClassLoader());
        try {
            server = SynapServer.start(loaded);
        } catch (ConfigException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        } finally {
            thread.setContextClassLoader(previous);
        }
    }

    private static LoadedConfig load(List<String> settings) {
        LoadedConfig loaded;
        try {
            loaded = new ConfigSource(
                            null,
                            Map.of(),
                            Stream.concat(DEFAULTS.stream(), settings.stream()).toList())
                    .load();
        } catch (ConfigException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
        // These roles restart the server, which would end the application's in-process clients.
        if (loaded.config().cluster().enabled()
                || loaded.config().replication().follow().isPresent()) {
            throw new IllegalArgumentException(
                    "synap-embedded cannot be a cluster member or a replica; run synap server");
        }
        return loaded;
    }

    @Override
    public SynapClient connect(ClientOptions options) {
        return SynapClient.over(server.transport(), options);
    }

    @Override
    public int httpPort() {
        return server.httpPort();
    }

    @Override
    public int respPort() {
        return server.respPort();
    }

    @Override
    public void close() throws IOException {
        if (!server.close()) {
            throw new IOException(
                    "the shutdown has failed, as the server's log explains, or a server thread could not wait for it");
        }
    }
}
