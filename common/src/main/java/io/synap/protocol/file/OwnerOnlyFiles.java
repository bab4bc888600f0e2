package io.synap.protocol.file;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/**
 * Creates files and directories that other users of the machine cannot read, whatever the umask and the permissions of
 * the parent directory are. Creating does not change existing ones. Stateless.
 */
public final class OwnerOnlyFiles {
    private static final String FILE_MODE = "rw-------";

    private OwnerOnlyFiles() {}

    /** Creates a directory with its missing parents, and returns it. */
    public static Path createDirectories(Path directory) throws IOException {
        return Files.createDirectories(directory, permissions(directory, "rwx------"));
    }

    /** Opens a file with options that can create it. */
    public static FileChannel open(Path file, OpenOption... options) throws IOException {
        return FileChannel.open(file, Set.of(options), permissions(file, FILE_MODE));
    }

    /** Creates an empty file, or takes an existing one away from other users. */
    public static void restrict(Path file) throws IOException {
        open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE).close();
        for (FileAttribute<?> attribute : permissions(file, FILE_MODE)) {
            Files.setAttribute(file, attribute.name(), attribute.value());
        }
    }

    private static FileAttribute<?>[] permissions(Path path, String mode) {
        return path.getFileSystem().supportedFileAttributeViews().contains("posix")
                ? new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode))}
                : new FileAttribute<?>[0];
    }
}
