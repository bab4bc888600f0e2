package io.synap.bench.server;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Launches Synap with its data on a small tmpfs, which a benchmark can fill. The file system is mounted in the server's
 * own namespace, and ends with the process. Thread-safe.
 */
public record SmallDiskSynapLauncher(SynapLauncher plain, int diskMib) implements BenchServerProvider {
    @Override
    public String name() {
        return plain.name();
    }

    /** Whether this user can mount such a disk on the folder. It needs {@code unshare}. */
    public boolean canMount(Path folder) throws IOException, InterruptedException {
        ProcessBuilder probe = onSmallDisk(folder, List.of("true"));
        return probe.redirectError(ProcessBuilder.Redirect.DISCARD).start().waitFor() == 0;
    }

    @Override
    public BenchServer launch(ServerLaunchOptions options) throws IOException {
        int port = FreePort.find();
        int httpPort = FreePort.find();
        ProcessBuilder builder = onSmallDisk(options.dataFolder(), plain.command(options, port, httpPort));
        return BenchServer.started(name(), port, httpPort, plain.start(builder, options));
    }

    private ProcessBuilder onSmallDisk(Path folder, List<String> command) {
        String script = "mount -t tmpfs -o size=" + diskMib + "m,mode=700 none \"$0\" && exec \"$@\"";
        ProcessBuilder builder = new ProcessBuilder("unshare", "-rm", "sh", "-c", script, folder.toString());
        builder.command().addAll(command);
        return builder;
    }
}
