package io.synap.logs.ingest.source;

import io.synap.logs.parse.LogLineReader;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.text.TextEncoding;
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
    /** The most files per source. Every commit stores the positions of all of them. */
    static final int FILES_MAX = 100;

    private static final Set<OpenOption> READ_NO_LINK = Set.of(StandardOpenOption.READ, LinkOption.NOFOLLOW_LINKS);
    private static final Pattern WILDCARD = Pattern.compile("[*?\\[{]");

    /**
     * A snapshot of a file's attributes.
     *
     * @param key the device and the inode
     */
    record FileInfo(Path path, String key, long size, FileTime modified, boolean regular) {
        String name() {
            return path.getFileName().toString();
        }
    }

    /**
     * An open file. Confined to one thread at a time.
     *
     * @param key the device and the inode
     * @param release returns the file descriptor reservation on close
     */
    record OpenFile(String key, FileChannel channel, Runnable release) implements AutoCloseable {
        /** Reads a byte range. Returns fewer bytes if the file ends earlier. */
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

        ByteBuffer readHead() throws IOException {
            return read(0, LogFileCursor.CHECKSUM_WINDOW_BYTES);
        }

        /** Whether this file matches the cursor's head and tail checksums. */
        boolean matchesChecksums(LogFileCursor cursor) throws IOException {
            return cursor.matchesHead(readHead())
                    && cursor.matchesTail(read(cursor.chunkStart(), cursor.offset()), cursor.chunkStart());
        }

        /** Whether the other file has the first and the last bytes of this one, at the same offsets. */
        boolean isPrefixOf(OpenFile other) throws IOException {
            long size = channel.size();
            long from = Math.max(0, size - LogFileCursor.CHECKSUM_WINDOW_BYTES);
            return readHead().equals(other.readHead()) && read(from, size).equals(other.read(from, size));
        }

        LogFileCursor endCursor(TextEncoding encoding) throws IOException {
            long size = channel.size();
            // Read enough to contain the last complete line, from an offset at which UTF-16 and UTF-32 are aligned.
            long tailOffset = Math.max(0, size - 2 * LogLineReader.LINE_BYTES_MAX) & ~3;
            ByteBuffer start = read(0, LogLineReader.LINE_BYTES_MAX);
            ByteBuffer last = read(tailOffset, size);
            // Short reads mean that the file was truncated meanwhile, so start from its beginning.
            boolean isTruncated =
                    tailOffset > 0 && Math.min(start.limit(), last.limit()) < LogFileCursor.CHECKSUM_WINDOW_BYTES;
            return isTruncated
                    ? LogFileCursor.START
                    : LogFileCursor.afterLastCompleteLine(start, last, tailOffset, encoding);
        }

        @Override
        public void close() {
            try {
                channel.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            } finally {
                release.run();
            }
        }
    }

    private final Path path;
    private final @Nullable PathMatcher globMatcher;
    private final LogSourceAllowlist allowlist;
    private final LogSourceTransport transport;

    LogFileFinder(Path path, LogSourceAllowlist allowlist, LogSourceTransport transport) {
        this.path = path;
        this.globMatcher = globMatcherOrNull(path);
        this.allowlist = allowlist;
        this.transport = transport;
    }

    /**
     * Returns the glob matcher for the file name, or null if the name has no wildcard.
     *
     * @throws IllegalArgumentException if the pattern is malformed
     */
    static @Nullable PathMatcher globMatcherOrNull(Path path) {
        String name = path.getFileName().toString();
        return WILDCARD.matcher(name).find() ? path.getFileSystem().getPathMatcher("glob:" + name) : null;
    }

    boolean hasGlob() {
        return globMatcher != null;
    }

    String name() {
        return path.getFileName().toString();
    }

    /**
     * Lists the files that match the source's name or glob, oldest first. Returns at most the newest {@link #FILES_MAX}
     * + 1, so that the caller can detect that the limit is exceeded.
     */
    List<FileInfo> listMatchingFiles() throws IOException {
        return globMatcher == null
                ? stat(path).stream().toList()
                : listNewestSiblings(
                        path,
                        globMatcher::matches,
                        info -> info.regular() && !info.name().endsWith(".gz"));
    }

    Optional<FileInfo> findByName(String name) throws IOException {
        return stat(path.resolveSibling(name));
    }

    /** Finds a renamed file by its device and inode, in the directory of its former name. */
    List<FileInfo> findRenamed(String name, String key) throws IOException {
        return listNewestSiblings(
                resolveLinks(name), any -> true, info -> info.key().equals(key));
    }

    /** Files such as {@code app.log.1}, {@code app.log-20260131} and {@code app-2026-01-31.0.log} that have changed after this time. */
    List<FileInfo> listRotated(String name, long afterMillis) throws IOException {
        Path target = resolveLinks(name);
        String fileName = target.getFileName().toString();
        int dot = fileName.contains(".") ? fileName.lastIndexOf('.') : fileName.length();
        Pattern names = Pattern.compile(
                Pattern.quote(fileName) + "[._-]\\d[\\d._T-]*|" + Pattern.quote(fileName.substring(0, dot))
                        + "[._-]\\d{4}-?\\d\\d-?\\d\\d[\\d._T-]*" + Pattern.quote(fileName.substring(dot)));
        return listNewestSiblings(
                target,
                other -> names.matcher(other.toString()).matches(),
                info -> info.regular() && info.modified().toMillis() > afterMillis);
    }

    /** Resolves symbolic links, because rotation happens in the target's directory. */
    private Path resolveLinks(String name) {
        Path file = path.resolveSibling(name);
        try {
            return allowlist.resolveAllowedFile(file);
        } catch (SynapException e) {
            return file;
        }
    }

    /** Lists the newest matching files in the directory of {@code sibling}, oldest first. */
    private static List<FileInfo> listNewestSiblings(Path sibling, Predicate<Path> names, Predicate<FileInfo> filter)
            throws IOException {
        Comparator<FileInfo> byAge =
                Comparator.comparing(FileInfo::modified).thenComparing(FileInfo::path, Comparator.reverseOrder());
        TreeSet<FileInfo> newest = new TreeSet<>(byAge);
        try (DirectoryStream<Path> files =
                Files.newDirectoryStream(sibling.resolveSibling(""), file -> names.test(file.getFileName()))) {
            for (Path entry : files) {
                stat(entry).filter(filter).ifPresent(newest::add);
                if (newest.size() > FILES_MAX + 1) {
                    newest.pollFirst();
                }
            }
        } catch (NoSuchFileException e) {
            return List.of();
        } catch (DirectoryIteratorException e) {
            throw e.getCause();
        }
        return List.copyOf(newest);
    }

    private static Optional<FileInfo> stat(Path file) throws IOException {
        try {
            BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
            return Optional.of(new FileInfo(
                    file,
                    String.valueOf(attributes.fileKey()),
                    attributes.size(),
                    attributes.lastModifiedTime(),
                    attributes.isRegularFile()));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
    }

    /**
     * @throws NoSuchFileException if the file was replaced after it was listed
     * @throws SynapException if the file is not allowed
     */
    OpenFile open(FileInfo info) throws IOException {
        Path realPath = allowlist.resolveAllowedFile(info.path());
        if (!info.regular()) {
            throw new IOException(info.path() + " is not a regular file");
        }
        // Opening a FIFO would wait for its writer.
        requireSameFile(realPath, info);
        Path folder = allowlist.folderOf(realPath, info.path());
        Runnable release = transport.reserveFile();
        FileChannel channel;
        try {
            channel = openWithoutLinks(folder, realPath);
        } catch (IOException e) {
            release.run();
            throw e;
        }
        OpenFile file = new OpenFile(info.key(), channel, release);
        try {
            // The file can have been rotated meanwhile.
            requireSameFile(allowlist.resolveAllowedFile(realPath), info);
            return file;
        } catch (IOException | RuntimeException e) {
            file.close();
            throw e;
        }
    }

    /**
     * Opens each directory in turn without following symbolic links, so that none can be swapped for a link after the
     * check (TOCTOU).
     */
    static FileChannel openWithoutLinks(Path folder, Path file) throws IOException {
        if (folder.equals(file.getParent())) {
            return FileChannel.open(file, READ_NO_LINK);
        }
        try (DirectoryStream<Path> directory = Files.newDirectoryStream(folder)) {
            return directory instanceof SecureDirectoryStream<Path> secure
                    ? openRelativeWithoutLinks(secure, folder.relativize(file))
                    : FileChannel.open(file, READ_NO_LINK);
        }
    }

    private static FileChannel openRelativeWithoutLinks(SecureDirectoryStream<Path> folder, Path rest)
            throws IOException {
        if (rest.getNameCount() == 1) {
            return (FileChannel) folder.newByteChannel(rest, READ_NO_LINK);
        }
        try (SecureDirectoryStream<Path> next = folder.newDirectoryStream(rest.getName(0), LinkOption.NOFOLLOW_LINKS)) {
            return openRelativeWithoutLinks(next, rest.subpath(1, rest.getNameCount()));
        }
    }

    private static void requireSameFile(Path realPath, FileInfo info) throws IOException {
        if (stat(realPath)
                .filter(latest -> latest.regular() && latest.key().equals(info.key()))
                .isEmpty()) {
            throw new NoSuchFileException(info.path().toString());
        }
    }
}
