package io.synap.bench.guard;

import io.synap.bench.system.ChildProcessRegistry;
import io.synap.bench.system.ExecutableFinder;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Builds an earlier commit as the reference for the performance regression check ({@code bench guard}), or reuses its
 * cached build. Confined to the measuring thread.
 */
final class BaselineBuildProvider {
    private static final int SHORT_HASH_LENGTH = 8;
    private static final int CACHED_BUILDS_MAX = 3;
    private static final Duration GIT_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration BUILD_TIMEOUT = Duration.ofMinutes(20);
    private static final String BUILD_MARKER_FILE = ".built";

    /** The source paths of the server and its launcher. The module {@code analysis} exists only in older commits. */
    private static final List<String> SOURCES = Stream.concat(
                    Stream.of("pom.xml", ".mvn", "synap"),
                    Stream.of(
                                    "protocol",
                                    "common",
                                    "engine",
                                    "replication",
                                    "client-java",
                                    "cli",
                                    "extensions/api",
                                    "extensions/logs",
                                    "extensions/jobs",
                                    "extensions/api-monitoring",
                                    "extensions/alerting",
                                    "analysis",
                                    "server")
                            .flatMap(module -> Stream.of(module + "/pom.xml", module + "/src/main")))
            .toList();

    /** The launcher folder of a build, and its display name. */
    record Build(Path home, String name) {}

    private final Path home;
    private final ChildProcessRegistry children;
    private final PrintWriter progress;

    BaselineBuildProvider(Path home, ChildProcessRegistry children, PrintWriter progress) {
        this.home = home;
        this.children = children;
        this.progress = progress;
    }

    /**
     * Returns the build of a commit. If the commit has the same server sources as the working tree, this is the working
     * tree's build.
     *
     * @param reference the commit; if empty, HEAD when the server sources have uncommitted changes, and HEAD~1
     *     otherwise
     * @throws MeasurementException if the commit is missing or cannot be built
     */
    Build resolveBuild(Optional<String> reference) throws IOException, InterruptedException {
        if (!Files.exists(home.resolve(".git")) || !ExecutableFinder.isInstalled("git")) {
            throw new MeasurementException(home + " has no git history, or git is not installed; use --against-home");
        }
        String name = reference.isPresent()
                ? reference.get()
                : workingTreeDiffersFrom(resolveCommit("HEAD")) ? "HEAD" : "HEAD~1";
        String commit = resolveCommit(name);
        String displayName = commit.startsWith(name)
                ? commit.substring(0, SHORT_HASH_LENGTH)
                : name + " (" + commit.substring(0, SHORT_HASH_LENGTH) + ")";
        return new Build(workingTreeDiffersFrom(commit) ? getOrBuild(commit, displayName) : home, displayName);
    }

    private String resolveCommit(String name) throws IOException, InterruptedException {
        try {
            return git("rev-parse", "--verify", "--end-of-options", name + "^{commit}")
                    .getLast();
        } catch (MeasurementException e) {
            boolean shallow = git("rev-parse", "--is-shallow-repository").contains("true");
            String advice = shallow ? "; the clone is shallow, and git fetch --deepen=1 gets a commit more" : "";
            throw new MeasurementException("the history has no commit " + name + advice, e);
        }
    }

    private boolean workingTreeDiffersFrom(String commit) throws IOException, InterruptedException {
        return !gitOnSources("diff", "--name-only", commit).isEmpty()
                || !gitOnSources("ls-files", "--others", "--exclude-standard").isEmpty();
    }

    /**
     * Returns the cached build of a commit, and builds it if needed. Commits with identical sources share a build. A
     * file lock serializes concurrent guard runs.
     */
    private Path getOrBuild(String commit, String displayName) throws IOException, InterruptedException {
        Path cache = Files.createDirectories(home.resolve("target/guard/builds"));
        String sources = String.join("\n", gitOnSources("ls-tree", commit));
        Path folder = cache.resolve(
                UUID.nameUUIDFromBytes(sources.getBytes(StandardCharsets.UTF_8)).toString());
        try (FileChannel channel =
                        FileChannel.open(cache.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                FileLock _ = channel.lock()) {
            if (!Files.exists(folder.resolve(BUILD_MARKER_FILE))) {
                progress.println(
                        "building " + displayName + " in " + home.relativize(folder) + "; this takes some minutes");
                progress.flush();
                build(commit, displayName, folder);
            }
            Files.writeString(folder.resolve(BUILD_MARKER_FILE), commit + "\n");
            Files.setLastModifiedTime(folder, FileTime.from(Instant.now()));
            removeOldest(cache);
        }
        return folder;
    }

    private void build(String commit, String displayName, Path folder) throws IOException, InterruptedException {
        children.delete(folder);
        Path archive = Files.createDirectories(folder).resolve("sources.tar");
        var _ = git("archive", "--output", archive.toString(), commit);
        var _ = children.start(new ProcessBuilder("tar", "-xmf", archive.toString()).directory(folder.toFile()))
                .awaitSuccess("tar", GIT_TIMEOUT);
        Files.delete(archive);
        ProcessBuilder launcher = new ProcessBuilder(folder.resolve("synap").toString(), "build");
        launcher.environment().put("SYNAP_AOT", "off");
        var _ = children.start(launcher).awaitSuccess("the build of " + displayName, BUILD_TIMEOUT);
    }

    private void removeOldest(Path cache) throws IOException {
        try (Stream<Path> folders = Files.list(cache)) {
            folders.filter(Files::isDirectory)
                    .sorted(Comparator.comparingLong(
                                    (Path folder) -> folder.toFile().lastModified())
                            .reversed())
                    .skip(CACHED_BUILDS_MAX)
                    .forEach(children::delete);
        }
    }

    private List<String> gitOnSources(String... arguments) throws IOException, InterruptedException {
        return git(Stream.of(List.of(arguments), List.of("--"), SOURCES)
                .flatMap(List::stream)
                .toArray(String[]::new));
    }

    private List<String> git(String... arguments) throws IOException, InterruptedException {
        ProcessBuilder git = new ProcessBuilder("git", "-C", home.toString());
        git.command().addAll(List.of(arguments));
        git.environment().put("LC_ALL", "C");
        // A warning, such as one about line ends, would look like the name of a changed file.
        return children.start(git).awaitSuccess("git " + arguments[0], GIT_TIMEOUT).stream()
                .filter(line -> !line.startsWith("warning: "))
                .toList();
    }
}
