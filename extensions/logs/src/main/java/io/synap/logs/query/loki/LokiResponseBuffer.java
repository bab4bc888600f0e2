package io.synap.logs.query.loki;

import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Map;

/** Buffers a JSON response. It is bounded, and counts against the request heap budget. Confined to one thread. */
final class LokiResponseBuffer extends ByteArrayOutputStream {
    private static final int BYTES_MAX = 16 << 20;

    private final ExtensionRequest.Heap heap;
    private long reservedBytes;

    LokiResponseBuffer(ExtensionRequest.Heap heap) {
        this.heap = heap;
    }

    @Override
    public synchronized void write(byte[] bytes, int from, int length) {
        if (count + length > BYTES_MAX) {
            throw ExtensionRequest.invalid(
                    "the response has more than " + (BYTES_MAX >> 20) + " MB; lower limit, or increase step");
        }
        // The array grows by doubling.
        reserve(2L * length);
        super.write(bytes, from, length);
    }

    /** Reserves heap until this buffer is closed. */
    void reserve(long bytes) {
        if (!heap.tryReserve(bytes)) {
            throw new SynapException(
                    ErrorCode.OVERLOADED, "the server has no memory for this query (logs.heap_bytes_max); retry later");
        }
        reservedBytes += bytes;
    }

    ExtensionReply reply() {
        return new ExtensionReply.Bytes(
                200, Map.of("Content-Type", "application/json"), ByteBuffer.wrap(buf, 0, count));
    }

    @Override
    public void close() {
        heap.refund(reservedBytes);
        reservedBytes = 0;
    }
}
