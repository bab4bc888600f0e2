package io.synap.cli.redis;

import io.synap.cli.output.CliOutput;
import io.synap.protocol.rdb.RdbException;
import io.synap.protocol.rdb.RdbFileReader;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;

/**
 * Passes the RDB snapshot and the replication stream of one Redis primary to a {@link CommandReplayer}, and tracks the
 * applied offset. One thread calls {@link #run}; the other methods are thread-safe.
 */
final class ReplicationApplier {

    private static final int BUFFER_BYTES = 64 * 1024;

    private final PrimaryLink link;
    private final CommandReplayer replayer;
    private final RedisImportCheckpoint snapshotResults = new RedisImportCheckpoint();
    private final SentinelFailoverDetector sentinels = new SentinelFailoverDetector();

    private volatile long keys;
    private volatile long appliedOffset = -1;

    ReplicationApplier(PrimaryLink link, CommandReplayer replayer) {
        this.link = link;
        this.replayer = replayer;
    }

    /** The number of keys that were read from the snapshot. */
    long keys() {
        return keys;
    }

    /** See {@link CommandReplayer#writes}. */
    long writes() {
        return replayer.writes();
    }

    /** The offset up to which Synap has acknowledged everything; negative until the snapshot is loaded. */
    long appliedOffset() {
        return appliedOffset;
    }

    /** The results of the snapshot. Valid once it is loaded, or {@link #run} has ended. */
    RedisImportCheckpoint snapshotResults() {
        return snapshotResults;
    }

    /**
     * Loads the snapshot and then applies the command stream. Always terminates with an exception, even after the link
     * is closed.
     */
    void run(CliOutput output) throws IOException {
        loadSnapshot(output);
        InputStream in = new BufferedInputStream(link.commands, BUFFER_BYTES);
        long offset = link.snapshotOffset();
        // The offset after the last command or transaction that was sent completely.
        long sentOffset = offset;
        while (true) {
            if (in.available() == 0) {
                replayer.receiveReplies();
                appliedOffset = sentOffset;
            }
            PropagatedCommand command = PropagatedCommand.read(in);
            if (command.name().equals("PUBLISH")) {
                // Throws if a Sentinel message shows that the source has failed over.
                sentinels.check(command, link.replicationId());
            }
            if (replayer.apply(command)) {
                appliedOffset = sentOffset;
            }
            offset += command.bytes();
            sentOffset = replayer.isInTransaction() ? sentOffset : offset;
        }
    }

    private void loadSnapshot(CliOutput output) {
        try (ReplicationSpool in = link.snapshot) {
            replayer.loadSnapshot(
                    new RdbFileReader(in, Long.MAX_VALUE, RedisImportSource.STRING_BYTES_MAX),
                    snapshotResults,
                    output,
                    () -> keys = snapshotResults.read);
        } catch (RdbException e) {
            throw new ImportAbortedException("the snapshot cannot be read: " + e.getMessage(), e);
        }
        appliedOffset = link.snapshotOffset();
    }
}
