package io.synap.cli.command;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import io.synap.protocol.file.DurableRename;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/** Replaces a file only when its content is complete, so that a failed command leaves the previous one. Stateless. */
public final class OutputFile {
    /** The permissions of a file that is created, before the umask. */
    public enum Access {
        OWNER("rw-------"),
        ALL("rw-rw-rw-");

        private final String permissions;

        Access(String permissions) {
            this.permissions = permissions;
        }

        private FileAttribute<?>[] attributes(Path file) {
            return file.getFileSystem().supportedFileAttributeViews().contains("posix")
                    ? new FileAttribute<?>[] {
                        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions))
                    }
                    : new FileAttribute<?>[0];
        }
    }

    /** Writes the content, and leaves the stream open. */
    @FunctionalInterface
    public interface Content<T> {
        T writeTo(OutputStream out) throws IOException;
    }

    /** Reads and writes an empty temporary file in that folder, and leaves the channel open. */
    @FunctionalInterface
    public interface SeekableContent<T> {
        T writeTo(FileChannel channel, Path folder) throws IOException;
    }

    @FunctionalInterface
    private interface Replacement {
        void replace(Path part, Path file) throws IOException;
    }

    private static final Path DESCRIPTORS = Path.of("/dev/fd");
    private static final int LINKS_MAX = 40;

    private OutputFile() {}

    /** Whether the path names a file descriptor of this process, as {@code /dev/stdout} does. */
    public static boolean isDescriptor(Path given) throws IOException {
        return descriptor(given).isPresent();
    }

    private static Optional<Path> descriptor(Path given) throws IOException {
        Path path = given.toAbsolutePath();
        for (int links = 0; links < LINKS_MAX && Files.isDirectory(DESCRIPTORS) && Files.exists(path); links++) {
            Path folder = path.getParent();
            if (folder != null && Files.isSameFile(folder, DESCRIPTORS)) {
                return Optional.of(path);
            }
            if (!Files.isSymbolicLink(path)) {
                break;
            }
            path = path.resolveSibling(Files.readSymbolicLink(path));
        }
        return Optional.empty();
    }

    /**
     * Returns the result of the content. The file keeps its owner, group and permissions; other hard links keep the previous content. A
     * pipe, a device and a file in a read-only directory are written in place. A file descriptor is appended to.
     */
    public static <T> T write(Path given, Access access, Content<T> content) throws IOException {
        Optional<Path> descriptor = descriptor(given);
        if (descriptor.isPresent()) {
            return append(descriptor.get(), content);
        }
        boolean isFile = Files.isRegularFile(given);
        if (!isFile && Files.exists(given, LinkOption.NOFOLLOW_LINKS)) {
            return writeInPlace(given, access, content);
        }
        Path file = resolve(given);
        Path folder = Objects.requireNonNull(file.getParent());
        if (!Files.isDirectory(folder)) {
            throw new NoSuchFileException(folder.toString());
        }
        if (!Files.isWritable(folder) || (isFile && !Files.isWritable(file))) {
            return writeInPlace(given, access, content);
        }
        SeekableContent<T> buffered = (channel, _) -> {
            OutputStream out = new BufferedOutputStream(Channels.newOutputStream(channel));
            T result = content.writeTo(out);
            out.flush();
            return result;
        };
        return replace(file, isFile ? Access.OWNER : access, buffered, (part, target) -> move(part, target, access));
    }

    /**
     * Returns the result of the content. The file is replaced atomically and durably, by one that only its owner can read.
     *
     * @throws IllegalArgumentException if it could only be written in place
     */
    public static <T> T writeDurably(Path given, SeekableContent<T> content) throws IOException {
        Path file = resolve(given);
        Path folder = file.resolveSibling(".");
        if (given.toString().equals("-")
                || isDescriptor(given)
                || (Files.exists(file) && !Files.isRegularFile(file))
                || !Files.isDirectory(folder)
                || !Files.isWritable(folder)) {
            throw new IllegalArgumentException("'" + given + "' is not a file in a writable directory");
        }
        return replace(file, Access.OWNER, content, DurableRename::replace);
    }

    private static Path resolve(Path given) throws IOException {
        return Files.isRegularFile(given) ? given.toRealPath() : given.toAbsolutePath();
    }

    private static <T> T replace(Path file, Access access, SeekableContent<T> content, Replacement replacement)
            throws IOException {
        Path folder = Objects.requireNonNull(file.getParent());
        Path part = Files.createTempFile(folder, ".synap-", ".part", access.attributes(file));
        part.toFile().deleteOnExit();
        try {
            T result;
            try (FileChannel channel = FileChannel.open(part, READ, WRITE)) {
                result = content.writeTo(channel, folder);
                channel.force(true);
            }
            replacement.replace(part, file);
            return result;
        } finally {
            Files.deleteIfExists(part);
        }
    }

    private static <T> T append(Path descriptor, Content<T> content) throws IOException {
        if (descriptor.endsWith("1")) {
            // If it were opened again, the shell's next write would start at the earlier offset.
            return content.writeTo(new FileOutputStream(FileDescriptor.out));
        }
        try (OutputStream out = Files.newOutputStream(descriptor, APPEND)) {
            return content.writeTo(out);
        }
    }

    private static <T> T writeInPlace(Path file, Access access, Content<T> content) throws IOException {
        try (OutputStream out = Channels.newOutputStream(
                Files.newByteChannel(file, Set.of(CREATE, WRITE, TRUNCATE_EXISTING), access.attributes(file)))) {
            return content.writeTo(out);
        }
    }

    private static void move(Path part, Path file, Access access) throws IOException {
        try {
            if (Files.exists(file)) {
                copyAttributes(file, part);
            }
            Files.move(part, file, StandardCopyOption.ATOMIC_MOVE);
        } catch (FileSystemException e) {
            if (!Files.isRegularFile(file)) {
                throw e;
            }
            // A bind mount, or another user's file, can be written but not replaced.
            var _ = writeInPlace(file, access, out -> Files.copy(part, out));
        }
    }

    private static void copyAttributes(Path file, Path part) throws IOException {
        PosixFileAttributeView view =
                Files.getFileAttributeView(part, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
        if (view == null) {
            return;
        }
        PosixFileAttributes wanted = Files.readAttributes(file, PosixFileAttributes.class);
        PosixFileAttributes present = view.readAttributes();
        // Some file systems refuse each of these calls, also if it changes nothing.
        if (!present.group().equals(wanted.group())) {
            view.setGroup(wanted.group());
        }
        if (!present.permissions().equals(wanted.permissions())) {
            view.setPermissions(wanted.permissions());
        }
        if (!present.owner().equals(wanted.owner())) {
            view.setOwner(wanted.owner());
        }
    }
}
