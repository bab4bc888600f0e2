package io.synap.replication.raft;

import java.io.Closeable;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A small file with the last log index, term, vote and configuration that this member has made durable. At startup,
 * {@link RaftStorageCheck} compares Ratis' files with it to detect silent data loss, such as a truncated log.
 * Thread-safe.
 *
 * <p>A value is recorded after it has become durable and before it is acknowledged, but this file is fsynced only once
 * per second. It is therefore exact after a process crash, and a lower bound after a power cut. It is never ahead of
 * Ratis' files (decision 103).
 */
final class RaftWatermark implements Closeable {
    /**
     * The content of the file.
     *
     * @param index the last entry that is known to be durable; -1 for none
     * @param term the last term that is known to be durable
     * @param vote the checksum of the member that got the vote in this term; 0 for none
     * @param configuration the checksum of the stored configuration entry; 0 if it is not known
     */
    record State(long index, long term, int vote, int configuration) {
        static final State UNKNOWN = new State(/* index= */ -1, /* term= */ 0, /* vote= */ 0, /* configuration= */ 0);

        State withIndex(long last) {
            return new State(last, term, vote, configuration);
        }

        State withVote(RaftStorageMetadata stored) {
            byte[] member = stored.getVotedFor().toByteString().toByteArray();
            return new State(index, stored.getTerm(), checksum(member), configuration);
        }

        State withConfiguration(byte[] entry) {
            return new State(index, term, vote, checksum(entry));
        }
    }

    static final String NAME = "ACKNOWLEDGED";

    private static final Logger LOG = LoggerFactory.getLogger(RaftWatermark.class);
    private static final int CONTENT_BYTES = 2 * Long.BYTES + 2 * Integer.BYTES;
    private static final int FILE_BYTES = CONTENT_BYTES + Integer.BYTES;
    private static final long SYNC_SECONDS = 1;

    /** A RandomAccessFile, because an interrupt of any writing thread would close a FileChannel. */
    private final RandomAccessFile file;

    private final AsynchronousFileChannel syncChannel;

    private final CountDownLatch closed = new CountDownLatch(1);

    /**
     * Held during an fsync, so that writers need not wait for it. Lock order: this lock before the monitor of this
     * object.
     */
    private final Object syncLock = new Object();

    /** The state at the last fsync. Guarded by the sync lock. */
    private State synced = State.UNKNOWN;

    // Written under the monitor of this object.
    private volatile State state;

    /** The term of the leader that last truncated the log. Guarded by this. */
    private long truncationTerm;

    /** Opens or creates the file in the storage directory of a Raft group. */
    RaftWatermark(Path folder) throws IOException {
        state = read(folder);
        file = new RandomAccessFile(folder.resolve(NAME).toFile(), "rw");
        syncChannel = FullFsync.open(folder.resolve(NAME));
    }

    /**
     * Reads the stored state. Returns {@link State#UNKNOWN} if the file is damaged or missing, as in a folder of an
     * older Synap version.
     */
    static State read(Path folder) throws IOException {
        Path path = folder.resolve(NAME);
        if (!Files.exists(path) || Files.size(path) == 0) {
            return State.UNKNOWN;
        }
        ByteBuffer bytes = ByteBuffer.wrap(Arrays.copyOf(Files.readAllBytes(path), FILE_BYTES));
        State stored = new State(bytes.getLong(), bytes.getLong(), bytes.getInt(), bytes.getInt());
        if (!Arrays.equals(encode(stored), bytes.array())) {
            LOG.warn("{} is damaged, and is written again", path);
            return State.UNKNOWN;
        }
        return stored;
    }

    /** Replaces the content durably. Ratis must not be running. */
    static void store(Path folder, State state) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(folder.resolve(NAME).toFile(), "rw");
                AsynchronousFileChannel syncs = FullFsync.open(folder.resolve(NAME))) {
            file.write(encode(state));
            syncs.force(true);
        }
    }

    /** Syncs the file in the background until it is closed. */
    void startSyncing(Consumer<Throwable> onFailure) {
        Thread.ofPlatform().name("synap-raft-watermark").daemon().start(() -> {
            try {
                while (!closed.await(SYNC_SECONDS, TimeUnit.SECONDS)) {
                    sync();
                }
            } catch (IOException | InterruptedException e) {
                onFailure.accept(e);
            }
        });
    }

    long term() {
        return state.term();
    }

    /** Records that the entries up to this index are durable, and match the log of the leader of this term. */
    synchronized void advance(long term, long index) throws IOException {
        // A late reply to an earlier leader can be about entries that were truncated meanwhile.
        if (term >= truncationTerm && index > state.index()) {
            write(state.withIndex(index));
        }
    }

    /**
     * Durably lowers the watermark to below this index. Must return before the leader of this term truncates the log
     * there.
     */
    void truncate(long term, long index) throws IOException {
        synchronized (this) {
            truncationTerm = term;
            if (index > state.index()) {
                return;
            }
            write(state.withIndex(index - 1));
        }
        sync();
    }

    synchronized void recordVote(RaftStorageMetadata durable) throws IOException {
        // Concurrent callers may arrive out of order, so an older vote is ignored.
        if (durable.getTerm() > state.term() || (durable.getTerm() == state.term() && state.vote() == 0)) {
            write(state.withVote(durable));
        }
    }

    synchronized void recordConfiguration(byte[] durableEntry) throws IOException {
        write(state.withConfiguration(durableEntry));
    }

    private void write(State next) throws IOException {
        if (closed.getCount() > 0) {
            file.seek(0);
            file.write(encode(next));
            state = next;
        }
    }

    @SuppressWarnings(
            "ReferenceEquality") // States are compared by identity: after a change from A to B and back to A, the disk
    // may still hold B.
    void sync() throws IOException {
        synchronized (syncLock) {
            State written = state;
            if (closed.getCount() > 0 && written != synced) {
                syncChannel.force(true);
                synced = written;
            }
        }
    }

    private static byte[] encode(State state) {
        ByteBuffer bytes = ByteBuffer.allocate(FILE_BYTES)
                .putLong(state.index())
                .putLong(state.term())
                .putInt(state.vote())
                .putInt(state.configuration());
        return bytes.putInt(checksum(Arrays.copyOf(bytes.array(), CONTENT_BYTES)))
                .array();
    }

    /** Returns the CRC32C, which is 0 for an empty array. */
    private static int checksum(byte[] bytes) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes);
        return (int) checksum.getValue();
    }

    @Override
    public void close() throws IOException {
        synchronized (syncLock) {
            synchronized (this) {
                try (file;
                        syncChannel) {
                    sync();
                } finally {
                    closed.countDown();
                }
            }
        }
    }
}
