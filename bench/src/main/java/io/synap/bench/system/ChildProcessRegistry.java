package io.synap.bench.system;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks all child processes and temporary folders of a benchmark. They are stopped and deleted when it succeeds,
 * fails, or is interrupted with Ctrl-C. Starting a process after closing throws an exception. Thread-safe.
 */
public final class ChildProcessRegistry implements AutoCloseable {
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

    private final Path workFolder;
    private final Set<ChildProcess> processes = new LinkedHashSet<>();
    private final List<Path> folders = new ArrayList<>();
    private final CpuPinning pinning;
    private boolean closed;
    private volatile @Nullable Path preloadedLibrary;

    public ChildProcessRegistry(Path workFolder) {
        this(workFolder, CpuPinning.NONE);
    }

    public ChildProcessRegistry(Path workFolder, CpuPinning pinning) {
        this.workFolder = workFolder;
        this.pinning = pinning;
    }

    /**
     * Registers a shutdown hook that closes this registry on Ctrl-C or SIGTERM, possibly concurrently with the main
     * thread.
     */
    public ChildProcessRegistry withShutdownHook() {
        Runtime.getRuntime().addShutdownHook(new Thread(this::close, "stop-children"));
        return this;
    }

    void preloadIntoServers(Path library) {
        preloadedLibrary = library;
    }

    /** Starts a process on the CPUs of the servers; its standard output and error are read as one stream. */
    public ChildProcess start(ProcessBuilder builder) throws IOException {
        Path library = preloadedLibrary;
        if (library != null) {
            builder.environment().merge("LD_PRELOAD", library.toString(), (others, added) -> added + ":" + others);
        }
        return startGenerator(builder.command(pinning.pinToServerCpus(builder.command())));
    }

    /** As {@link #start}, on the CPUs of this process and without a preloaded library. */
    public ChildProcess startGenerator(ProcessBuilder builder) throws IOException {
        ChildProcess child;
        synchronized (this) {
            if (closed) {
                throw new MeasurementException("the benchmark is ending");
            }
            child = new ChildProcess(builder.redirectErrorStream(true));
            processes.add(child);
        }
        child.onExit(() -> unregister(child));
        return child;
    }

    /** Starts the command of an ended process again, on the same CPUs. */
    public ChildProcess restart(ChildProcess ended) throws IOException {
        return startGenerator(ended.builder());
    }

    /** Sends a signal that Java cannot send, such as {@code STOP}. */
    public void signal(ChildProcess child, String signal) throws IOException, InterruptedException {
        var _ = startGenerator(
                        new ProcessBuilder("sh", "-c", "kill -s \"$0\" \"$1\"", signal, Long.toString(child.pid())))
                .awaitSuccess("kill", STOP_TIMEOUT);
    }

    public synchronized Path temporaryFolder(String prefix) throws IOException {
        if (closed) {
            throw new MeasurementException("the benchmark is ending");
        }
        Path folder = Files.createTempDirectory(Files.createDirectories(workFolder), prefix);
        folders.add(folder);
        return folder;
    }

    /** Deletes a folder immediately, so that large data sets do not occupy the disk until the last row. */
    public void delete(Path folder) {
        deleteTree(folder);
        synchronized (this) {
            folders.remove(folder);
        }
    }

    private synchronized void unregister(ChildProcess child) {
        processes.remove(child);
    }

    @Override
    public void close() {
        List<ChildProcess> running;
        List<Path> remainingFolders;
        synchronized (this) {
            closed = true;
            running = List.copyOf(processes).reversed();
            remainingFolders = List.copyOf(folders);
            folders.clear();
        }
        running.forEach(child -> child.stop(STOP_TIMEOUT));
        remainingFolders.forEach(ChildProcessRegistry::deleteTree);
    }

    private static void deleteTree(Path root) {
        if (!Files.exists(root)) {
            return;
        }
        try {
            Files.walkFileTree(root, new SimpleFileVisitor<>() {
                @Override
                public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                    Files.deleteIfExists(file);
                    return FileVisitResult.CONTINUE;
                }

                @Override
                public FileVisitResult visitFileFailed(Path file, IOException gone) {
                    return FileVisitResult.CONTINUE;
                }

                @Override
                public FileVisitResult postVisitDirectory(Path folder, @Nullable IOException e) throws IOException {
                    Files.deleteIfExists(folder);
                    return FileVisitResult.CONTINUE;
                }
            });
        } catch (IOException e) {
            throw new UncheckedIOException("cannot delete " + root, e);
        }
    }
}
