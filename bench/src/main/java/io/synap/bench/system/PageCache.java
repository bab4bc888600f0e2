package io.synap.bench.system;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/** Writes back and evicts files of the kernel's page cache. Thread-safe, no state. */
public final class PageCache {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private PageCache() {}

    /** Waits until all dirty pages of the folder's file system are on the disk. */
    public static void sync(ChildProcessRegistry children, Path folder) throws IOException, InterruptedException {
        var _ = children.start(new ProcessBuilder("sync", "--file-system", folder.toString()))
                .awaitSuccess("sync", TIMEOUT);
    }

    /** Syncs the files below a folder and drops their pages. That needs no privilege, and leaves other files cached. */
    public static void evict(ChildProcessRegistry children, Path folder) throws IOException, InterruptedException {
        sync(children, folder);
        var _ = children.start(new ProcessBuilder(
                        "find",
                        folder.toString(),
                        "-ignore_readdir_race",
                        "-type",
                        "f",
                        "-exec",
                        "dd",
                        "if={}",
                        "iflag=nocache",
                        "count=0",
                        "status=none",
                        ";"))
                .awaitSuccess("find", TIMEOUT);
    }
}
