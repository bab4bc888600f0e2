package io.synap.server.process.cluster;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;

/** What a faulty disk does to a file. It hits the end of the content, where damage looks most like a torn write. */
enum FileDamage {
    ZEROED_SECTOR,
    FLIPPED_BIT,
    TRUNCATED,
    EMPTY,
    MISSING;

    private static final int SECTOR_BYTES = 512;

    void applyTo(Path path) throws IOException {
        int end = contentBytes(path);
        int at = Math.max(0, end - 3);
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
            switch (this) {
                case ZEROED_SECTOR -> {
                    file.seek(at - at % SECTOR_BYTES);
                    file.write(new byte[(int) Math.min(SECTOR_BYTES, file.length() - file.getFilePointer())]);
                }
                case FLIPPED_BIT -> {
                    file.seek(at);
                    int present = file.read();
                    file.seek(at);
                    file.write(present ^ 1);
                }
                case TRUNCATED -> file.setLength(Math.max(end / 2, end - 2 * SECTOR_BYTES));
                case EMPTY -> file.setLength(0);
                case MISSING -> Files.delete(path);
            }
        }
    }

    /** The size of a file without its preallocated space. */
    static int contentBytes(Path path) throws IOException {
        byte[] bytes = Files.readAllBytes(path);
        int end = bytes.length;
        while (end > 0 && bytes[end - 1] == 0) {
            end--;
        }
        return end;
    }
}
