package io.synap.client.transport;

import io.synap.client.wire.Frames;
import java.time.Duration;

/**
 * The durability required before a write is acked. Immutable.
 *
 * <p>If too few replicas confirm a write in time, its call fails with the code DURABILITY_UNKNOWN, which is an {@link
 * io.synap.client.error.IndeterminateException}. The write has happened: the server and those replicas have it, and the
 * others receive it when they can.
 */
public final class Durability {
    /** The server's configured durability. */
    public static final Durability CONFIGURED = new Durability(/* disk= */ false, 0, Duration.ZERO);

    /** The write is on the server's disk, whatever its {@code persistence.fsync} is. */
    public static final Durability DISK = new Durability(/* disk= */ true, 0, Duration.ZERO);

    private static final int REPLICAS_MAX = 32;

    private final boolean disk;
    private final int replicas;
    private final Duration timeout;
    private final byte[] encoded;

    private Durability(boolean disk, int replicas, Duration timeout) {
        this.disk = disk;
        this.replicas = replicas;
        this.timeout = timeout;
        this.encoded = Frames.durability(disk, replicas, timeout.toMillis());
    }

    /**
     * Requires that {@code count} replicas have applied the write.
     *
     * @param count from 1 to 32
     * @param timeout how long the server waits for them, 1 ms or more; it is added to the deadline of calls
     * @throws IllegalArgumentException if a value is out of range
     */
    public static Durability replicas(int count, Duration timeout) {
        if (count < 1 || count > REPLICAS_MAX) {
            throw new IllegalArgumentException("replicas must be from 1 to " + REPLICAS_MAX + ", not " + count);
        }
        if (timeout.toMillis() < 1) {
            throw new IllegalArgumentException("the timeout must be 1 ms or more, not " + timeout);
        }
        return new Durability(/* disk= */ false, count, timeout);
    }

    /** Returns a copy that also requires an fsync on the server and on the replicas. */
    public Durability andDisk() {
        return new Durability(/* disk= */ true, replicas, timeout);
    }

    /** The timeout for replica acks. */
    public Duration timeout() {
        return timeout;
    }

    /** Whether the write must be on disk. */
    public boolean isDisk() {
        return disk;
    }

    /** The number of replicas that must have the write. */
    public int replicas() {
        return replicas;
    }

    /** Returns the encoded request fields; empty for {@link #CONFIGURED}. The array must not be modified. */
    public byte[] encoded() {
        return encoded;
    }
}
