package io.synap.cli.redis;

import io.synap.cli.command.ServerAddress;
import io.synap.cli.output.CliOutput;
import io.synap.cli.resp.CliRespConnection;
import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Connects to one Redis primary as a replica (PSYNC). It copies the RDB snapshot and the command stream into spools,
 * which are buffers on disk, and continues with a partial resync after a disconnect. One thread calls {@link #run}; the
 * other methods are thread-safe.
 *
 * <p>The link announces no listening port and always acknowledges offset 0. Therefore Sentinel and FAILOVER never
 * promote it, and WAIT never counts it for a write. This is intended, because the source's clients cannot fail over to
 * this copy.
 */
final class PrimaryLink implements AutoCloseable {

    /** The interval of acknowledgements and of attempts to reconnect. */
    private static final Duration TICK = Duration.ofMillis(250);

    /** The default of {@code repl-timeout}. A primary sends PING every 10 seconds. */
    private static final Duration REPLICATION_TIMEOUT = Duration.ofMinutes(1);

    private static final int BUFFER_BYTES = 64 * 1024;
    private static final String DISKLESS_PREFIX = "$EOF:";

    final ReplicationSpool snapshot;
    final ReplicationSpool commands;

    private final ServerAddress address;
    private final RedisFollower.Settings settings;
    private final CliOutput output;
    private final byte[] buffer = new byte[BUFFER_BYTES];
    private final Semaphore closeSignal = new Semaphore(0);
    private long receivedOffset;
    private long lastAckNanos = System.nanoTime() - TICK.toNanos();
    private volatile @Nullable CliRespConnection connection;
    private volatile String replicationId = "";
    private volatile long snapshotOffset;
    private volatile boolean isClosed;

    PrimaryLink(ServerAddress address, RedisFollower.Settings settings, CliOutput output) {
        this.address = address;
        this.settings = settings;
        this.output = output;
        long half = Math.ceilDiv(settings.spoolBytesMax(), 2);
        snapshot = new ReplicationSpool(settings.spoolFolder(), half);
        commands = new ReplicationSpool(settings.spoolFolder(), half);
    }

    /** Returns the primary's replication ID, which the offsets refer to. */
    String replicationId() {
        return replicationId;
    }

    /** The offset at which the command stream starts. It is known before the first byte of the snapshot. */
    long snapshotOffset() {
        return snapshotOffset;
    }

    /** Receives the snapshot and then the command stream. Terminates with an exception, even after {@link #close}. */
    void run() throws IOException, InterruptedException {
        CliRespConnection primary;
        try {
            primary = connect();
            // Requests a full resync. The reply is "+FULLRESYNC replicationId offset".
            String[] reply = resync(primary, "?", -1);
            replicationId = reply[1];
            receivedOffset = Long.parseLong(reply[2]);
            snapshotOffset = receivedOffset;
            receiveSnapshot(primary);
        } catch (SynapClientException e) {
            throw new ImportAbortedException(
                    "Redis at " + address + " did not send its snapshot: " + e.code() + " " + e.detail(), e);
        }
        while (!isClosed) {
            try {
                receiveCommands(primary);
            } catch (SynapClientException e) {
                primary.close();
                primary = reconnect(e);
            }
        }
    }

    private CliRespConnection connect() throws EOFException {
        CliRespConnection primary = settings.source().apply(address);
        connection = primary;
        if (isClosed) {
            primary.close();
            throw new EOFException();
        }
        return primary;
    }

    /** Sends the replica handshake and PSYNC, and returns the words of the reply. */
    private static String[] resync(CliRespConnection primary, String id, long offset) {
        var _ = primary.call("REPLCONF", "capa", "eof", "capa", "psync2");
        // Valkey sends hash field TTLs only to a replica of this version. Redis does not know the option.
        var _ = RedisNodeConnections.unlessRefused(() -> primary.call("REPLCONF", "version", "9.0.0"));
        primary.send(List.of("PSYNC", id, offset));
        return primary.receiveLine().split(" ", -1);
    }

    /**
     * Copies the RDB snapshot into its spool. A snapshot from disk starts with its length. A diskless snapshot starts
     * and ends with the same random delimiter.
     */
    private void receiveSnapshot(CliRespConnection primary) throws IOException {
        String head = primary.receiveLine();
        boolean isDiskless = head.startsWith(DISKLESS_PREFIX);
        String delimiter = isDiskless ? head.substring(DISKLESS_PREFIX.length()) : "";
        long remaining = isDiskless ? Long.MAX_VALUE : Long.parseLong(head.substring(1));
        String tail = "";
        while (remaining > 0 && !(isDiskless && tail.equals(delimiter))) {
            int read = primary.receiveBytes(buffer, (int) Math.min(buffer.length, remaining), settings.deadline());
            if (read == 0) {
                throw SynapClientException.of(ClientFault.DEADLINE_PASSED);
            }
            remaining -= read;
            // Keeps the last bytes of the stream, because the delimiter can span two reads.
            int tailBytes = Math.min(read, delimiter.length());
            tail += new String(buffer, read - tailBytes, tailBytes, StandardCharsets.ISO_8859_1);
            tail = tail.substring(Math.max(0, tail.length() - delimiter.length()));
            for (ByteBuffer bytes = ByteBuffer.wrap(buffer, 0, read); bytes.hasRemaining(); ) {
                snapshot.offer(bytes, TICK);
            }
        }
        snapshot.finish();
    }

    private void receiveCommands(CliRespConnection primary) throws IOException {
        long lastReceiveNanos = System.nanoTime();
        while (System.nanoTime() - lastReceiveNanos < REPLICATION_TIMEOUT.toNanos()) {
            acknowledge(primary);
            ByteBuffer bytes = ByteBuffer.wrap(buffer, 0, primary.receiveBytes(buffer, buffer.length, TICK));
            while (bytes.hasRemaining()) {
                int before = bytes.position();
                // A full spool blocks for at most one tick, so acknowledgements keep flowing under backpressure.
                commands.offer(bytes, TICK);
                receivedOffset += bytes.position() - before;
                lastReceiveNanos = System.nanoTime();
                acknowledge(primary);
            }
        }
        throw SynapClientException.of(ClientFault.DEADLINE_PASSED);
    }

    /**
     * Sends REPLCONF ACK at most once per tick. This also satisfies REPLCONF GETACK, because the reported offset is
     * constant.
     */
    private void acknowledge(CliRespConnection primary) {
        if (System.nanoTime() - lastAckNanos >= TICK.toNanos()) {
            primary.send(List.of("REPLCONF", "ACK", 0));
            primary.flush();
            lastAckNanos = System.nanoTime();
        }
    }

    /**
     * Reconnects with a partial resync. The stream continues with the byte after the last one in the spool, so no
     * command is applied twice.
     */
    private CliRespConnection reconnect(SynapClientException lost) throws IOException, InterruptedException {
        SynapClientException lastFailure = lost;
        long start = System.nanoTime();
        while (!closeSignal.tryAcquire(TICK.toMillis(), TimeUnit.MILLISECONDS)
                && System.nanoTime() - start < settings.deadline().toNanos()) {
            try {
                CliRespConnection primary = connect();
                String[] reply = resync(primary, replicationId, receivedOffset + 1);
                if (!reply[0].equals("+CONTINUE")) {
                    throw new ImportAbortedException(
                            "Redis at " + address + " cannot continue at offset " + receivedOffset
                                    + ": it has restarted, or its repl-backlog-size is too small for the interruption");
                }
                replicationId = reply.length > 1 ? reply[1] : replicationId;
                output.note("reconnected to " + address + " with a partial resync at offset " + receivedOffset);
                return primary;
            } catch (SynapClientException e) {
                lastFailure = e;
                Objects.requireNonNull(connection).close();
            }
        }
        throw new ImportAbortedException(
                "the connection to Redis at " + address + " is lost: " + lastFailure.detail(), lastFailure);
    }

    @Override
    public void close() {
        isClosed = true;
        closeSignal.release();
        Optional.ofNullable(connection).ifPresent(CliRespConnection::close);
        snapshot.close();
        commands.close();
    }
}
