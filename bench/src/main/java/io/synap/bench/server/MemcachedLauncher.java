package io.synap.bench.server;

import io.synap.bench.system.ChildProcessRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/** memcached with its defaults, but with enough memory to evict nothing. It has no persistence. Thread-safe. */
record MemcachedLauncher(ChildProcessRegistry children, Path program) implements BenchServerProvider {
    static final String NAME = "memcached";

    private static final Duration VERSION_TIMEOUT = Duration.ofSeconds(10);

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public String version() throws IOException, InterruptedException {
        return String.join(
                " ",
                children.start(new ProcessBuilder(program.toString(), "--version"))
                        .awaitSuccess("memcached --version", VERSION_TIMEOUT));
    }

    @Override
    public BenchServer launch(ServerLaunchOptions options) throws IOException {
        int port = FreePort.find();
        // memcached requires --user when started as root, and ignores it otherwise.
        ProcessBuilder command = new ProcessBuilder(
                program.toString(),
                "--listen=127.0.0.1",
                "--port=" + port,
                "--udp-port=0",
                "--memory-limit=4096",
                "--user=nobody");
        return BenchServer.withHandshake(NAME, port, children.start(command), ReadinessHandshake.MEMCACHED);
    }
}
