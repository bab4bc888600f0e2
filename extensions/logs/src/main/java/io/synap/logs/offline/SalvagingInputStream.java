package io.synap.logs.offline;

import io.synap.extension.http.DecompressingInputStream;
import io.synap.protocol.text.FilePaths;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.zip.GZIPInputStream;

/**
 * Decompresses a file if it is gzip, and ends at the first read error, so that the lines before the damage are analysed.
 * Confined to one thread.
 */
final class SalvagingInputStream extends InputStream {
    private final InputStream content;
    private final Consumer<String> onDamage;
    private boolean isDamaged;

    /** @param onRead takes the size of each read, before decompression */
    SalvagingInputStream(InputStream file, IntConsumer onRead, Consumer<String> onDamage) throws IOException {
        this.onDamage = onDamage;
        InputStream in = new BufferedInputStream(new FilterInputStream(file) {
            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                int count = super.read(target, offset, length);
                onRead.accept(Math.max(count, 0));
                return count;
            }

            // A file channel would seek, which fails on a pipe.
            @Override
            public int available() {
                return 0;
            }
        });
        in.mark(2);
        boolean isGzip = (in.read() | in.read() << Byte.SIZE) == GZIPInputStream.GZIP_MAGIC;
        in.reset();
        content = isGzip ? DecompressingInputStream.gzip(in) : in;
    }

    static String reason(IOException failure) {
        return failure instanceof EOFException ? "the gzip data is truncated" : FilePaths.reason(failure);
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return readNBytes(one, 0, 1) == 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] target, int offset, int length) {
        try {
            return isDamaged ? -1 : content.read(target, offset, length);
        } catch (IOException e) {
            isDamaged = true;
            onDamage.accept(reason(e));
            return -1;
        }
    }

    @Override
    public void close() throws IOException {
        content.close();
    }
}
