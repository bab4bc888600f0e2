package io.synap.replication.files;

import io.synap.protocol.file.OwnerOnlyFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The operating system's file system. Thread-safe. */
public final class DiskFileStore implements FileStore {
    private static final Logger LOG = LoggerFactory.getLogger(DiskFileStore.class);

    @Override
    public FileHandle create(Path file) throws IOException {
        return new DiskFileHandle(
                file,
                OwnerOnlyFiles.open(
                        file, StandardOpenOption.CREATE_NEW, StandardOpenOption.READ, StandardOpenOption.WRITE));
    }

    @Override
    public FileHandle open(Path file) throws IOException {
        return new DiskFileHandle(file, FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE));
    }

    @Override
    public FileHandle openForReading(Path file) throws IOException {
        return new DiskFileHandle(file, FileChannel.open(file, StandardOpenOption.READ));
    }

    @Override
    public boolean exists(Path file) {
        return Files.exists(file);
    }

    @Override
    public long size(Path file) throws IOException {
        return Files.size(file);
    }

    @Override
    public boolean link(Path existing, Path name) throws IOException {
        try {
            Files.createLink(name, existing);
            return true;
        } catch (FileAlreadyExistsException | NoSuchFileException e) {
            throw e;
        } catch (FileSystemException | UnsupportedOperationException e) {
            LOG.debug("{} cannot be linked to {}", name, existing, e);
            return false;
        }
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(Files::isRegularFile)
                    .map(file -> file.getFileName().toString())
                    .sorted()
                    .toList();
        }
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        if (Files.exists(directory) && !Files.isDirectory(directory)) {
            throw new FileAlreadyExistsException(directory.toString(), null, "it is not a directory");
        }
        Path absolute = directory.toAbsolutePath().normalize();
        Path parent = absolute.getParent();
        if (parent == null || Files.exists(absolute)) {
            return;
        }
        createDirectories(parent);
        var _ = OwnerOnlyFiles.createDirectories(absolute);
        syncDirectory(parent);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }

    @Override
    public void delete(Path file) throws IOException {
        Files.delete(file);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    @Override
    public long freeBytes(Path directory) throws IOException {
        return directory.toFile().getUsableSpace();
    }

    @Override
    public long totalBytes(Path directory) {
        return directory.toFile().getTotalSpace();
    }

    @Override
    public boolean isSameFileSystem(Path directory, Path other) throws IOException {
        return Files.getAttribute(directory, "unix:dev").equals(Files.getAttribute(other, "unix:dev"));
    }

    @Override
    public Object identity(Path directory) throws IOException {
        Object key = Files.readAttributes(directory, BasicFileAttributes.class).fileKey();
        return key == null ? directory.toRealPath() : key;
    }

    @Override
    public Closeable watch(Path directory, Runnable action) {
        try {
            return new DirectoryRemovalWatcher(directory, action);
        } catch (IOException e) {
            LOG.warn(
                    "{} cannot be watched ({}); if it is deleted, this is noticed at the next fsync",
                    directory,
                    e.getMessage());
            return () -> {};
        }
    }

    /**
     * Locks both the directory and the file. The directory lock stays valid whatever happens to the files, and a second
     * attempt by this process does not release it. The file lock is for file systems that cannot lock directories, and
     * for earlier versions. A process loses the file lock as soon as it closes any handle of that file, so it is taken
     * second.
     */
    @Override
    public Closeable lock(Path file) throws IOException {
        Path directory = file.toAbsolutePath().getParent();
        int descriptor = directory == null ? FileSyscalls.UNSUPPORTED : FileSyscalls.open(directory);
        Closeable directoryLock =
                descriptor == FileSyscalls.UNSUPPORTED ? () -> {} : () -> FileSyscalls.close(descriptor);
        try {
            if (descriptor != FileSyscalls.UNSUPPORTED && FileSyscalls.lockOrDetectConflict(descriptor)) {
                throw new FileLockedException(directory + " is locked by another process, or by this one");
            }
            FileChannel lockedChannel = lockFile(file);
            return () -> {
                try (directoryLock) {
                    lockedChannel.close();
                }
            };
        } catch (IOException | RuntimeException e) {
            directoryLock.close();
            throw e;
        }
    }

    private static FileChannel lockFile(Path file) throws IOException {
        FileChannel channel = OwnerOnlyFiles.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        try {
            FileLock lock = channel.tryLock();
            if (lock == null) {
                throw new FileLockedException(file + " is locked by another process");
            }
            channel.truncate(0);
            // The process ID is only information for users; the lock alone provides the exclusion.
            String owner = ProcessHandle.current().pid() + "\n";
            channel.write(ByteBuffer.wrap(owner.getBytes(StandardCharsets.US_ASCII)), 0);
            return channel;
        } catch (OverlappingFileLockException e) {
            channel.close();
            throw new FileLockedException(file + " is already locked by this process");
        } catch (IOException e) {
            channel.close();
            throw e;
        }
    }
}
