package io.synap.replication.replica;

import io.synap.protocol.tiering.RunId;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.tiering.IncomingRun;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Requests the files of runs that this server lacks from a {@link RunSender}, and stores them. Confined to one thread, which may wait
 * for the disk. Each file is verified and durable before the next one begins, so a later transfer resumes after it.
 */
final class RunReceiver implements Closeable {
    /** The disk has no space for what the other server sends. */
    static final class NoSpaceException extends IOException {
        NoSpaceException(String what, long bytes) {
            super("the disk has no space for " + what + " of " + bytes + " bytes; free some there");
        }
    }

    /** The unanswered requests. With more than one, the sender does not wait while a file is synced. */
    static final int REQUESTS_MAX = 4;

    private static final Logger LOG = LoggerFactory.getLogger(RunReceiver.class);

    private final ReplicationStorage target;
    private final ReplicationChannel channel;
    private final ArrayDeque<RunId> wanted = new ArrayDeque<>();
    private final ArrayDeque<RunId> requested = new ArrayDeque<>();

    /** The runs of which the sender has no intact file. */
    private final Set<RunId> unavailable = new HashSet<>();

    private boolean listing;
    private @Nullable IncomingRun file;
    private long fileReceivedBytes;
    private long receivedBytes;
    private long receivedFiles;

    /** The bytes that had been received when the present round began, and those of the round before. */
    private long roundStartBytes;

    private long previousRoundBytes = Long.MAX_VALUE;

    RunReceiver(ReplicationStorage target, ReplicationChannel channel) {
        this.target = target;
        this.channel = channel;
    }

    /** Starts a round, which fetches all files that the sender lists. */
    void startRound() {
        roundStartBytes = receivedBytes;
        listing = true;
        channel.send(new ReplicationMessage.ListRuns());
    }

    /** Starts another round for the files that were sealed during the last one, as long as the rounds get shorter. */
    boolean repeatRound() {
        long roundBytes = receivedBytes - roundStartBytes;
        if (roundBytes == 0 || roundBytes >= previousRoundBytes) {
            return false;
        }
        previousRoundBytes = roundBytes;
        startRound();
        return true;
    }

    void fetch(Collection<RunId> runs) {
        runs.stream()
                .filter(run -> !target.runs().isStored(run) && !unavailable.contains(run))
                .forEach(wanted::add);
        requestMore();
    }

    private void requestMore() {
        while (!listing && requested.size() < REQUESTS_MAX && !wanted.isEmpty()) {
            requested.add(wanted.remove());
            channel.send(new ReplicationMessage.FetchRun(requested.getLast()));
        }
    }

    /** Whether all requests are answered. */
    boolean isIdle() {
        return !listing && requested.isEmpty();
    }

    long receivedBytes() {
        return receivedBytes;
    }

    /** The received bytes, and an estimate for the files that are still to come. */
    long expectedBytes() {
        long completeBytes = receivedBytes - fileReceivedBytes;
        long averageBytes = receivedFiles == 0 ? fileReceivedBytes : completeBytes / receivedFiles;
        return Math.max(receivedBytes, completeBytes + averageBytes * (wanted.size() + requested.size()));
    }

    void take(ReplicationMessage.RunResponse response) throws IOException {
        switch (response) {
            case ReplicationMessage.RunList list
            when listing -> {
                listing = !list.last();
                fetch(list.runs());
            }
            case ReplicationMessage.RunBytes part when part.run().equals(requested.peek()) -> write(part);
            case ReplicationMessage.RunUnavailable(RunId run)
            when file == null && run.equals(requested.peek()) -> unavailable.add(requested.remove());
            case ReplicationMessage.RunResponse _ -> throw new IOException("it has sent a file that was not requested");
        }
        requestMore();
    }

    private void write(ReplicationMessage.RunBytes part) throws IOException {
        IncomingRun open = file;
        if (open == null) {
            target.ensureSpace("a history file", part.fileBytes());
            open = target.runs().receive(part.run());
            file = open;
        }
        open.write(part.bytes(), 0, part.bytes().length);
        fileReceivedBytes += part.bytes().length;
        receivedBytes += part.bytes().length;
        if (fileReceivedBytes < part.fileBytes()) {
            return;
        }
        try {
            open.commit();
        } catch (CorruptDataException damaged) {
            LOG.warn("{} has sent a damaged history file: {}", channel.link().peer(), damaged.describe());
            unavailable.add(part.run());
        }
        close();
        requested.remove();
        fileReceivedBytes = 0;
        receivedFiles++;
    }

    /** Deletes an incomplete file. */
    @Override
    public void close() throws IOException {
        try (IncomingRun _ = file) {
            file = null;
        }
    }
}
