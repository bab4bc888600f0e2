package io.synap.cli.command;

import java.io.BufferedOutputStream;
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
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;
import java.util.Set;

/**
 * Replaces a file only when its content is complete, so that a failed command leaves the previous one. The file keeps
 * its permissions. A pipe, a device and a file in a read-only directory are written in place. Stateless.
 */
public final class OutputFile {
    /** The permissions of a file that is created, before the umask. */
    public enum Access {
        OWNER("rw-------"),
        ALL("rw-rw-rw-");

        private final String permissions;

        Access(String permissions) {
            this.permissions = permissions;
        }
    }

    /** Writes the content, and leaves the stream open. */
    @FunctionalInterface
    public interface Content<T> {
        T writeTo(OutputStream out) throws IOException;
    }

    private OutputFile() {}

    /** Returns the result of the content. */
    public static <T> T write(Path given, Access access, Content<T> content) throws IOException {
        boolean isFile = Files.isRegularFile(given);
        if (!isFile && Files.exists(given, LinkOption.NOFOLLOW_LINKS)) {
            return writeInPlace(given, content);
        }
        Path file = isFile ? given.toRealPath() : given.toAbsolutePath();
        Path folder = Objects.requireNonNull(file.getParent());
        if (!Files.isDirectory(folder)) {
            throw new NoSuchFileException(folder.toString());
        }
        if (!Files.isWritable(folder) || (isFile && !Files.isWritable(file))) {
            return writeInPlace(given, content);
        }
        Path part = createPart(folder, file, access);
        part.toFile().deleteOnExit();
        try {
            T result;
            try (FileChannel channel = FileChannel.open(part, StandardOpenOption.WRITE)) {
                OutputStream out = new BufferedOutputStream(Channels.newOutputStream(channel));
                result = content.writeTo(out);
                out.flush();
                channel.force(true);
            }
            move(part, file);
            return result;
        } finally {
            Files.deleteIfExists(part);
        }
    }

    private static <T> T writeInPlace(Path file, Content<T> content) throws IOException {
        try (OutputStream out = Files.newOutputStream(file)) {
            return content.writeTo(out);
        }
    }

    private static Path createPart(Path folder, Path file, Access access) throws IOException {
        if (!folder.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            return Files.createTempFile(folder, ".synap-", ".part");
        }
        boolean exists = Files.exists(file);
        Set<PosixFilePermission> permissions =
                exists ? Files.getPosixFilePermissions(file) : PosixFilePermissions.fromString(access.permissions);
        Path part = Files.createTempFile(folder, ".synap-", ".part", PosixFilePermissions.asFileAttribute(permissions));
        if (exists && !Files.getPosixFilePermissions(part).equals(permissions)) {
            Files.setPosixFilePermissions(part, permissions);
        }
        return part;
    }

    private static void move(Path part, Path file) throws IOException {
        try {
            Files.move(part, file, StandardCopyOption.ATOMIC_MOVE);
        } catch (FileSystemException refused) {
            if (!Files.isRegularFile(file)) {
                throw refused;
            }
            // A bind mount, or another user's file in a sticky directory, can be written but not replaced.
            var _ = writeInPlace(file, out -> Files.copy(part, out));
        }
    }
}
