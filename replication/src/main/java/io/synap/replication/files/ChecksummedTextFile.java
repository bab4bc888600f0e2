package io.synap.replication.files;

import io.synap.protocol.memory.RawMemory;
import io.synap.replication.corruption.CorruptDataException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * A small file of ASCII lines; the last line is a checksum of the others. The file is always replaced completely. No
 * state; thread-safe if only one thread writes a file.
 */
public final class ChecksummedTextFile {
    private static final String WRITING_SUFFIX = ".writing";
    private static final String CHECKSUM = "crc32c ";

    /** Enough for a list of several million history files. */
    private static final long BYTES_MAX = 256 << 20;

    private ChecksummedTextFile() {}

    /** Replaces the file durably; each line ends with a line feed. */
    public static void write(FileStore files, Path directory, String name, String lines) throws IOException {
        byte[] content = (lines + checksumLine(lines)).getBytes(StandardCharsets.US_ASCII);
        Path tempFile = directory.resolve(name + WRITING_SUFFIX);
        if (files.exists(tempFile)) {
            files.delete(tempFile);
        }
        try (FileHandle file = files.create(tempFile);
                FileIoBuffer buffer = new FileIoBuffer(content.length)) {
            RawMemory.copy(content, 0, buffer.address(), content.length);
            file.write(0, buffer.address(), content.length);
            file.sync();
        }
        files.rename(tempFile, directory.resolve(name));
        files.syncDirectory(directory);
    }

    /**
     * The lines without the checksum.
     *
     * @throws CorruptDataException if the checksum does not match
     */
    public static String read(FileStore files, Path path) throws IOException {
        byte[] content;
        try (FileHandle file = files.openForReading(path)) {
            long size = file.size();
            if (size > BYTES_MAX) {
                throw new CorruptDataException(path, 0, "the file is too large for this type of file");
            }
            try (FileIoBuffer buffer = new FileIoBuffer(Math.max(1, size))) {
                file.read(0, buffer.address(), size);
                content = RawMemory.toArray(buffer.address(), (int) size);
            }
        }
        String text = new String(content, StandardCharsets.ISO_8859_1);
        int last = text.lastIndexOf('\n', text.length() - 2) + 1;
        if (!text.substring(last).equals(checksumLine(text.substring(0, last)))) {
            throw new CorruptDataException(path, 0, "the checksum does not match");
        }
        return text.substring(0, last);
    }

    private static String checksumLine(String lines) {
        CRC32C crc = new CRC32C();
        crc.update(lines.getBytes(StandardCharsets.ISO_8859_1));
        return CHECKSUM + "%08x\n".formatted(crc.getValue());
    }
}
