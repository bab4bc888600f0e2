package io.synap.replication.replica;

import io.synap.protocol.tiering.RunId;
import io.synap.protocol.tiering.RunStore;
import io.synap.replication.tiering.FileRunStore;
import io.synap.replication.tiering.OutgoingRun;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers the requests of a {@link RunReceiver} in their order. Confined to one thread, which may wait for the disk. */
final class RunSender implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(RunSender.class);
    private static final int CHUNK_BYTES = 64 << 10;
    private static final int RUNS_PER_MESSAGE = 4_096;

    private final FileRunStore store;
    private final ArrayDeque<ReplicationMessage.RunRequest> requests = new ArrayDeque<>();
    private final ArrayDeque<RunId> unlisted = new ArrayDeque<>();

    /** The runs of the snapshot that is sent, and their hold; null before it is chosen. */
    private @Nullable List<RunId> snapshotRuns;

    private RunStore.@Nullable Pin hold;
    private @Nullable OutgoingRun file;
    private long sentBytes;

    RunSender(FileRunStore store) {
        this.store = store;
    }

    /** Lists the runs of the newest snapshot from here on, and keeps their files until this is closed. */
    void holdSnapshotRuns() {
        List<RunId> runs = store.sinceNewestSnapshot();
        hold = store.hold(runs);
        snapshotRuns = runs;
    }

    void add(ReplicationMessage.RunRequest request) throws IOException {
        if (requests.size() >= RunReceiver.REQUESTS_MAX) {
            throw new IOException("the other server has requested too many history files at once");
        }
        requests.add(request);
    }

    boolean isIdle() {
        return requests.isEmpty();
    }

    /** The next part of the response to the oldest request, which must exist. */
    ReplicationMessage.RunResponse next() throws IOException {
        return switch (requests.element()) {
            case ReplicationMessage.ListRuns() -> nextOfList();
            case ReplicationMessage.FetchRun(RunId run) -> nextOfFile(run);
        };
    }

    private ReplicationMessage.RunList nextOfList() {
        if (unlisted.isEmpty()) {
            // The replica gets a run that is not written yet with the snapshot or the log, and writes it itself.
            List<RunId> runs = snapshotRuns == null ? store.sinceNewestSnapshot() : snapshotRuns;
            runs.stream().filter(store::isStored).forEach(unlisted::add);
        }
        List<RunId> part = unlisted.stream().limit(RUNS_PER_MESSAGE).toList();
        part.forEach(_ -> unlisted.remove());
        if (unlisted.isEmpty()) {
            requests.remove();
        }
        return new ReplicationMessage.RunList(part, unlisted.isEmpty());
    }

    private ReplicationMessage.RunResponse nextOfFile(RunId run) throws IOException {
        OutgoingRun open = file;
        if (open == null) {
            try {
                open = store.send(run);
            } catch (IOException unavailable) {
                LOG.debug("the history file {} cannot be sent", run, unavailable);
                requests.remove();
                return new ReplicationMessage.RunUnavailable(run);
            }
            file = open;
            sentBytes = 0;
        }
        long fileBytes = open.size();
        byte[] bytes = new byte[(int) Math.min(CHUNK_BYTES, fileBytes - sentBytes)];
        if (open.read(sentBytes, bytes, 0, bytes.length) != bytes.length) {
            throw new IOException(store.path(run) + " ends before its size");
        }
        sentBytes += bytes.length;
        if (sentBytes == fileBytes) {
            requests.remove();
            file = null;
            open.close();
        }
        return new ReplicationMessage.RunBytes(run, fileBytes, bytes);
    }

    @Override
    public void close() throws IOException {
        try (RunStore.Pin _ = hold;
                OutgoingRun _ = file) {
            requests.clear();
        }
    }
}
