package io.synap.logs.ingest.source;

import io.synap.logs.store.IngestProblem;
import java.io.ByteArrayOutputStream;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reassembles GELF chunks from UDP. Thread-safe. */
final class GelfChunkAssembler {
    /** The GELF specification sets this timeout and the chunk limit below. */
    static final long ASSEMBLY_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final int CHUNKS_MAX = 128;
    private static final short CHUNK_MAGIC = 0x1e0f;

    /**
     * The chunk header: two magic bytes, an eight-byte message id, the sequence number and the chunk count (one byte
     * each).
     */
    private static final int HEADER_BYTES = 12;
    /** The per-listener limit on incomplete messages. When it is reached, the oldest message is dropped. */
    private static final int INCOMPLETE_BYTES_MAX = 4 << 20;
    /** The estimated heap overhead of a message, excluding its chunks. */
    private static final int OVERHEAD_BYTES = 1 << 10;

    private record Key(InetAddress sender, long id) {}

    private static final class PartialMessage {
        final byte[][] chunks;
        final long startNanos;
        int receivedChunks;
        int bytes;

        PartialMessage(int count, long startNanos) {
            this.chunks = new byte[count][];
            this.startNanos = startNanos;
        }
    }

    private final Semaphore sharedByteBudget;
    private final Consumer<IngestProblem> problemListener;
    private final SequencedMap<Key, PartialMessage> incomplete = new LinkedHashMap<>();
    private int bytes;

    /** @param problemListener called for each dropped or rejected message */
    GelfChunkAssembler(LogSourceHeapBudget heapBudget, Consumer<IngestProblem> problemListener) {
        this.sharedByteBudget = heapBudget.partialMessageBytes;
        this.problemListener = problemListener;
    }

    /**
     * Returns an unchunked datagram as it is, the reassembled message if this chunk completes one, and null otherwise.
     */
    synchronized byte @Nullable [] receive(InetAddress sender, byte[] datagram, long nowNanos) {
        if (datagram.length < Short.BYTES || ByteBuffer.wrap(datagram).getShort() != CHUNK_MAGIC) {
            return datagram;
        }
        int count = datagram.length < HEADER_BYTES ? 0 : datagram[HEADER_BYTES - 1] & 0xff;
        if (count == 0 || count > CHUNKS_MAX) {
            problemListener.accept(IngestProblem.REJECTED);
            return null;
        }
        int sequenceNumber = datagram[HEADER_BYTES - 2] & 0xff;
        Key key = new Key(sender, ByteBuffer.wrap(datagram).getLong(Short.BYTES));
        PartialMessage message = incomplete.getOrDefault(key, new PartialMessage(count, nowNanos));
        if (sequenceNumber >= count || count != message.chunks.length) {
            problemListener.accept(IngestProblem.REJECTED);
            return null;
        }
        if (message.chunks[sequenceNumber] != null) {
            return null;
        }
        incomplete.put(key, message);
        int needed = datagram.length + (message.receivedChunks == 0 ? OVERHEAD_BYTES : 0);
        while (bytes + needed > INCOMPLETE_BYTES_MAX || !sharedByteBudget.tryAcquire(needed)) {
            dropOldest();
            if (!incomplete.containsKey(key)) {
                return null;
            }
        }
        bytes += needed;
        message.bytes += needed;
        message.chunks[sequenceNumber] = datagram;
        if (++message.receivedChunks < count) {
            return null;
        }
        remove(key, message);
        ByteArrayOutputStream assembled = new ByteArrayOutputStream(message.bytes);
        for (byte[] chunk : message.chunks) {
            assembled.write(chunk, HEADER_BYTES, chunk.length - HEADER_BYTES);
        }
        return assembled.toByteArray();
    }

    /** Drops incomplete messages whose reassembly has timed out. */
    synchronized void expire(long nowNanos) {
        while (!incomplete.isEmpty()
                && nowNanos - incomplete.firstEntry().getValue().startNanos >= ASSEMBLY_TIMEOUT_NANOS) {
            dropOldest();
        }
    }

    private void dropOldest() {
        Map.Entry<Key, PartialMessage> oldest = incomplete.firstEntry();
        remove(oldest.getKey(), oldest.getValue());
        problemListener.accept(IngestProblem.DROPPED);
    }

    private void remove(Key key, PartialMessage message) {
        incomplete.remove(key);
        bytes -= message.bytes;
        sharedByteBudget.release(message.bytes);
    }
}
