package io.synap.logs.ingest.source;

import io.synap.logs.parse.LogLineReader;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.SecureDirectoryStream;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Finds and opens the files of a source: those with its name or its pattern, and their rotated forms. Thread-safe. */
final class LogFileFinder {
    /** Of one source. Their positions are stored with each commit. */
    static final int FILES_MAX = 100;

    private static final Set<OpenOption> READ_NO_LINK = Set.of(StandardOpenOption.READ, LinkOption.NOFOLLOW_LINKS);
    private static final Pattern WILDCARD = Pattern.compile("[*?\\[{]");

    /**
     * A file at one moment.
     *
     * @param key the device and the inode
     */
    record Found(Path path, String key, long size, FileTime modified, boolean regular) {
        String name() {
            return path.getFileName().toString();
        }
    }

    /** An open file. Confined to one thread at a time. */
    record Open(String key, FileChannel channel, Runnable release) implements AutoCloseable {
        /** Fewer bytes if the file ends before. */
        ByteBuffer read(long from, long to) throws IOException {
            ByteBuffer bytes =
                    ByteBuffer.allocate(Math.clamp(Math.min(to, channel.size()) - from, 0, Integer.MAX_VALUE));
            while (bytes.hasRemaining()) {
                if (channel.read(bytes, from + bytes.position()) < 0) {
                    break;
                }
            }
            return bytes.flip();
        }

        ByteBuffer start() throws IOException {
            return read(0, LogFileCursor.CHECKED_BYTES);
        }

        /** Whether it has the bytes that were read up to this position. */
        boolean has(LogFileCursor cursor) throws IOException {
            return cursor.hasHead(start())
                    && cursor.hasTail(read(cursor.partStart(), cursor.offset()), cursor.partStart());
        }

        /** Whether the other file has the first and the last bytes of this one, at the same offsets. */
        boolean isStartOf(Open other) throws IOException {
            long size = channel.size();
            long from = Math.max(0, size - LogFileCursor.CHECKED_BYTES);
            return start().equals(other.start()) && read(from, size).equals(other.read(from, size));
        }

        LogFileCursor end() throws IOException {
            long size = channel.size();
            long base = Math.max(0, size - 2 * LogLineReader.LINE_BYTES_MAX) & ~1;
            ByteBuffer start = read(0, LogLineReader.LINE_BYTES_MAX);
            ByteBuffer last = read(base, size);
            boolean isTruncated = base > 0 && Math.min(start.limit(), last.limit()) < LogFileCursor.CHECKED_BYTES;
            return isTruncated ? LogFileCursor.START : LogFileCursor.atEnd(start, last, base);
        }

        @Override
        public void close() {
            try {
                channel.close();
            } catch (IOException failed) {
                throw new UncheckedIOException(failed);
            } finally {
                release.run();
            }
        }
    }

    private final Path path;
    private final @Nullable PathMatcher pattern;
    private final LogSourceAllowlist allowed;
    private final LogSourceTransport network;

    LogFileFinder(Path path, LogSourceAllowlist allowed, LogSourceTransport network) {
        this.path = path;
        this.pattern = patternOf(path);
        this.allowed = allowed;
        this.network = network;
    }

    /**
     * Null for a plain name.
     *
     * @throws IllegalArgumentException if the pattern is malformed
     */
    static @Nullable PathMatcher patternOf(Path path) {
        String name = path.getFileName().toString();
        return WILDCARD.matcher(name).find() ? path.getFileSystem().getPathMatcher("glob:" + name) : null;
    }

    boolean hasPattern() {
        return pattern != null;
    }

    String name() {
        return path.getFileName().toString();
    }

    /** The files with the name or the pattern, the oldest first; one more than {@link #FILES_MAX} at most. */
    List<Found> current() throws IOException {
        return pattern == null
                ? stat(path).stream().toList()
                : list(
                        path,
                        pattern::matches,
                        found -> found.regular() && !found.name().endsWith(".gz"));
    }

    Optional<Found> named(String name) throws IOException {
        return stat(path.resolveSibling(name));
    }

    /** The file with this key in the folder of the file with this name. */
    List<Found> renamed(String name, String key) throws IOException {
        return list(target(name), any -> true, found -> found.key().equals(key));
    }

    /** Files such as {@code app.log.1}, {@code app.log-20260131} and {@code app-2026-01-31.0.log} that have changed after this time. */
    List<Found> rotated(String name, long afterMillis) throws IOException {
        Path target = target(name);
        String whole = target.getFileName().toString();
        int dot = whole.contains(".") ? whole.lastIndexOf('.') : whole.length();
        Pattern names =
                Pattern.compile(Pattern.quote(whole) + "[._-]\\d[\\d._T-]*|" + Pattern.quote(whole.substring(0, dot))
                        + "[._-]\\d{4}-?\\d\\d-?\\d\\d[\\d._T-]*" + Pattern.quote(whole.substring(dot)));
        return list(
                target,
                other -> names.matcher(other.toString()).matches(),
                found -> found.regular() && found.modified().toMillis() > afterMillis);
    }

    /** A link's file is rotated where it is. */
    private Path target(String name) {
        Path file = path.resolveSibling(name);
        try {
            return allowed.file(file);
        } catch (SynapException outside) {
            return file;
        }
    }

    private static List<Found> list(Path beside, Predicate<Path> names, Predicate<Found> wanted) throws IOException {
        Comparator<Found> byAge =
                Comparator.comparing(Found::modified).thenComparing(Found::path, Comparator.reverseOrder());
        TreeSet<Found> newest = new TreeSet<>(byAge);
        try (DirectoryStream<Path> files =
                Files.newDirectoryStream(beside.resolveSibling(""), file -> names.test(file.getFileName()))) {
            for (Path each : files) {
                stat(each).filter(wanted).ifPresent(newest::add);
                if (newest.size() > FILES_MAX + 1) {
                    newest.pollFirst();
                }
            }
        } catch (NoSuchFileException noFolder) {
            return List.of();
        } catch (DirectoryIteratorException failed) {
            throw failed.getCause();
        }
        return List.copyOf(newest);
    }

    private static Optional<Found> stat(Path file) throws IOException {
        try {
            BasicFileAttributes is = Files.readAttributes(file, BasicFileAttributes.class);
            return Optional.of(new Found(
                    file, String.valueOf(is.fileKey()), is.size(), is.lastModifiedTime(), is.isRegularFile()));
        } catch (NoSuchFileException missing) {
            return Optional.empty();
        }
    }

    /**
     * @throws NoSuchFileException if the path has another file by now
     * @throws SynapException if the file is not allowed
     */
    Open open(Found found) throws IOException {
        Path real = allowed.file(found.path());
        if (!found.regular()) {
            throw new IOException(found.path() + " is not a regular file");
        }
        // Opening a FIFO would wait for its writer.
        requireSame(real, found);
        Path folder = allowed.folderOf(real, found.path());
        Runnable release = network.reserveFile();
        FileChannel channel;
        try {
            channel = openWithoutLinks(folder, real);
        } catch (IOException failed) {
            release.run();
            throw failed;
        }
        Open file = new Open(found.key(), channel, release);
        try {
            // The file can have been rotated meanwhile.
            requireSame(allowed.file(real), found);
            return file;
        } catch (IOException | RuntimeException changed) {
            file.close();
            throw changed;
        }
    }

    /** Enters the folders one by one, so that none of them can be exchanged for a link between a check and the opening. */
    static FileChannel openWithoutLinks(Path folder, Path file) throws IOException {
        if (folder.equals(file.getParent())) {
            return FileChannel.open(file, READ_NO_LINK);
        }
        try (DirectoryStream<Path> entered = Files.newDirectoryStream(folder)) {
            return entered instanceof SecureDirectoryStream<Path> secure
                    ? openBelow(secure, folder.relativize(file))
                    : FileChannel.open(file, READ_NO_LINK);
        }
    }

    private static FileChannel openBelow(SecureDirectoryStream<Path> folder, Path rest) throws IOException {
        if (rest.getNameCount() == 1) {
            return (FileChannel) folder.newByteChannel(rest, READ_NO_LINK);
        }
        try (SecureDirectoryStream<Path> next = folder.newDirectoryStream(rest.getName(0), LinkOption.NOFOLLOW_LINKS)) {
            return openBelow(next, rest.subpath(1, rest.getNameCount()));
        }
    }

    private static void requireSame(Path real, Found found) throws IOException {
        if (stat(real)
                .filter(now -> now.regular() && now.key().equals(found.key()))
                .isEmpty()) {
            throw new NoSuchFileException(found.path().toString());
        }
    }
}
