package io.synap.bench.server;

import io.synap.bench.system.ChildProcessRegistry;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * Launches Synap with extra settings and environment variables. These may require TLS or authentication, so readiness
 * is not probed over RESP. Thread-safe.
 */
public record CustomSynapLauncher(
        ChildProcessRegistry children, SynapLauncher plain, List<String> settings, Map<String, String> environment)
        implements BenchServerProvider {
    @Override
    public String name() {
        return plain.name();
    }

    @Override
    public BenchServer launch(ServerLaunchOptions options) throws IOException {
        int port = FreePort.find();
        int httpPort = FreePort.find();
        ProcessBuilder builder = new ProcessBuilder(
                plain.command(options.withSettings(settings.toArray(String[]::new)), port, httpPort));
        builder.environment().putAll(environment);
        builder.environment().merge("SYNAP_JAVA_OPTS", String.join(" ", options.javaOptions()), (a, b) -> a + " " + b);
        return BenchServer.withoutProbe(name(), port, httpPort, children.start(builder));
    }
}
