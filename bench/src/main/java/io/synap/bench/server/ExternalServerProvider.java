package io.synap.bench.server;

import java.util.OptionalLong;

/** A running server with its existing settings; it is never stopped. Thread-safe. */
public record ExternalServerProvider(int port, int httpPort, OptionalLong pid) implements BenchServerProvider {
    @Override
    public String name() {
        return SynapLauncher.NAME;
    }

    @Override
    public boolean isStartable() {
        return false;
    }

    @Override
    public BenchServer launch(ServerLaunchOptions options) {
        return BenchServer.attached(name(), port, httpPort, pid);
    }
}
