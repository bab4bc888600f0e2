package io.synap.cli.command;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import io.synap.protocol.file.DurableRename;
import io.synap.protocol.file.OwnerOnlyFiles;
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
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/** Replaces a file only when its content is complete, so that a failed command leaves the previous one. Stateless. */
public final class OutputFile {
    /** The permissions of a file that is created, before the umask. */
    public enum Access {
        OWNER,
        ALL;

        private FileChannel open(Path file, OpenOption... options) throws IOException {
            return this == OWNER ? OwnerOnlyFiles.open(file, options) : FileChannel.open(file, options);
        }
    }

    /** Writes the content, and leaves the stream open. */
    @FunctionalInterface
    public interface Content<T> {
        T writeTo(OutputStream out) throws IOException;
    }

    /**
     * Writes the content to an empty temporary file in {@code folder}. It may also read the channel, and must leave it
     * open.
     */
    @FunctionalInterface
    public interface SeekableContent<T> {
        T writeTo(FileChannel channel, Path folder) throws IOException;
    }

    @FunctionalInterface
    private interface Replacement {
        void replace(Path tempFile, Path file) throws IOException;
    }

    private static final Path DESCRIPTORS = Path.of("/dev/fd");
    private static final int LINKS_MAX = 40;

    private OutputFile() {}

    /** Whether the path names a file descriptor of this process, as {@code /dev/stdout} does. */
    public static boolean isDescriptor(Path requestedPath) throws IOException {
        return findDescriptorPath(requestedPath).isPresent();
    }

    /** Follows symbolic links one by one, and returns the entry of {@code /dev/fd} that they lead to, if any. */
    private static Optional<Path> findDescriptorPath(Path requestedPath) throws IOException {
        Path path = requestedPath.toAbsolutePath();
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
     * Writes the file and returns the result of {@code content}. The file keeps its owner, group and permissions; other
     * hard links keep the previous content. Pipes, devices and files in read-only directories are written in place. A
     * file descriptor is appended to.
     */
    public static <T> T write(Path requestedPath, Access access, Content<T> content) throws IOException {
        Optional<Path> descriptor = findDescriptorPath(requestedPath);
        if (descriptor.isPresent()) {
            return append(descriptor.get(), content);
        }
        boolean isFile = Files.isRegularFile(requestedPath);
        if (!isFile && Files.exists(requestedPath, LinkOption.NOFOLLOW_LINKS)) {
            return writeInPlace(requestedPath, access, content);
        }
        Path file = resolve(requestedPath);
        Path folder = Objects.requireNonNull(file.getParent());
        if (!Files.isDirectory(folder)) {
            throw new NoSuchFileException(folder.toString());
        }
        if (!Files.isWritable(folder) || (isFile && !Files.isWritable(file))) {
            return writeInPlace(requestedPath, access, content);
        }
        SeekableContent<T> buffered = (channel, _) -> {
            OutputStream out = new BufferedOutputStream(Channels.newOutputStream(channel));
            T result = content.writeTo(out);
            out.flush();
            return result;
        };
        // The replacement of an existing file stays private until it gets that file's permissions.
        return writeViaTempFile(
                file,
                isFile ? Access.OWNER : access,
                buffered,
                (tempFile, target) -> moveKeepingAttributes(tempFile, target, access));
    }

    /**
     * Replaces the file atomically and durably, with owner-only permissions, and returns the result of {@code content}.
     *
     * @throws IllegalArgumentException if the file could only be written in place
     */
    public static <T> T writeDurably(Path requestedPath, SeekableContent<T> content) throws IOException {
        Path file = resolve(requestedPath);
        Path folder = file.resolveSibling(".");
        if (requestedPath.toString().equals("-")
                || isDescriptor(requestedPath)
                || (Files.exists(file) && !Files.isRegularFile(file))
                || !Files.isDirectory(folder)
                || !Files.isWritable(folder)) {
            throw new IllegalArgumentException("'" + requestedPath + "' is not a file in a writable directory");
        }
        return writeViaTempFile(file, Access.OWNER, content, DurableRename::replace);
    }

    private static Path resolve(Path requestedPath) throws IOException {
        return Files.isRegularFile(requestedPath) ? requestedPath.toRealPath() : requestedPath.toAbsolutePath();
    }

    private static <T> T writeViaTempFile(Path file, Access access, SeekableContent<T> content, Replacement replacement)
            throws IOException {
        Path folder = Objects.requireNonNull(file.getParent());
        Path tempFile = folder.resolve(".synap-" + UUID.randomUUID() + ".part");
        tempFile.toFile().deleteOnExit();
        try {
            T result;
            try (FileChannel channel = access.open(tempFile, CREATE_NEW, READ, WRITE)) {
                result = content.writeTo(channel, folder);
                channel.force(true);
            }
            replacement.replace(tempFile, file);
            return result;
        } finally {
            Files.deleteIfExists(tempFile);
        }
    }

    private static <T> T append(Path descriptor, Content<T> content) throws IOException {
        if (descriptor.endsWith("1")) {
            // Reopening standard output would create a separate file offset, so the shell's next write would overwrite
            // this output.
            return content.writeTo(new FileOutputStream(FileDescriptor.out));
        }
        try (OutputStream out = Files.newOutputStream(descriptor, APPEND)) {
            return content.writeTo(out);
        }
    }

    private static <T> T writeInPlace(Path file, Access access, Content<T> content) throws IOException {
        try (OutputStream out = Channels.newOutputStream(access.open(file, CREATE, WRITE, TRUNCATE_EXISTING))) {
            return content.writeTo(out);
        }
    }

    private static void moveKeepingAttributes(Path tempFile, Path file, Access access) throws IOException {
        try {
            if (Files.exists(file)) {
                copyAttributes(file, tempFile);
            }
            Files.move(tempFile, file, StandardCopyOption.ATOMIC_MOVE);
        } catch (FileSystemException e) {
            if (!Files.isRegularFile(file)) {
                throw e;
            }
            // A bind mount, or another user's file, can be written but not replaced.
            var _ = writeInPlace(file, access, out -> Files.copy(tempFile, out));
        }
    }

    private static void copyAttributes(Path file, Path tempFile) throws IOException {
        PosixFileAttributeView view =
                Files.getFileAttributeView(tempFile, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
        if (view == null) {
            return;
        }
        PosixFileAttributes original = Files.readAttributes(file, PosixFileAttributes.class);
        PosixFileAttributes current = view.readAttributes();
        // Some file systems reject these calls even if they would change nothing.
        if (!current.group().equals(original.group())) {
            view.setGroup(original.group());
        }
        if (!current.permissions().equals(original.permissions())) {
            view.setPermissions(original.permissions());
        }
        if (!current.owner().equals(original.owner())) {
            view.setOwner(original.owner());
        }
    }
}
