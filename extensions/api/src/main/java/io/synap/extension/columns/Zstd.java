package io.synap.extension.columns;

import io.airlift.compress.v3.zstd.ZstdCompressor;
import io.airlift.compress.v3.zstd.ZstdDecompressor;
import io.airlift.compress.v3.zstd.ZstdNativeCompressor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.stream.Stream;

/**
 * Zstandard compression. Falls back to pure Java if the native library cannot be loaded, for example from a noexec
 * mount. Stateless.
 */
final class Zstd {
    private static final String FOLDER_PROPERTY = "aircompressor.tmpdir";

    static {
        try {
            loadNativeLibrary();
        } catch (IOException e) {
            System.getLogger(Zstd.class.getName())
                    .log(System.Logger.Level.WARNING, "java.io.tmpdir cannot be used for zstd: " + e);
        }
    }

    private Zstd() {}

    /**
     * Loads the library and deletes the extracted file immediately, because the server halts without running
     * delete-on-exit hooks.
     */
    private static void loadNativeLibrary() throws IOException {
        if (System.getProperty(FOLDER_PROPERTY) != null) {
            return;
        }
        Path folder = Files.createTempDirectory("synap-zstd");
        System.setProperty(FOLDER_PROPERTY, folder.toString());
        var _ = ZstdNativeCompressor.isEnabled();
        System.clearProperty(FOLDER_PROPERTY);
        try (Stream<Path> files = Files.list(folder)) {
            for (Path file : files.toList()) {
                Files.delete(file);
            }
        }
        Files.delete(folder);
    }

    static byte[] compress(byte[] plain, int length) {
        ZstdCompressor compressor = ZstdCompressor.create();
        byte[] frame = new byte[compressor.maxCompressedLength(length)];
        return Arrays.copyOf(frame, compressor.compress(plain, 0, length, frame, 0, frame.length));
    }

    /** @throws IllegalArgumentException if the frame is corrupt or does not decompress to {@code plainLength} bytes */
    static byte[] decompress(byte[] data, int start, int length, int plainLength) {
        byte[] plain = new byte[plainLength];
        int written;
        try {
            written = ZstdDecompressor.create().decompress(data, start, length, plain, 0, plainLength);
        } catch (RuntimeException e) {
            throw new IllegalArgumentException(ColumnReader.DAMAGED, e);
        }
        ColumnReader.require(written == plainLength);
        return plain;
    }
}
