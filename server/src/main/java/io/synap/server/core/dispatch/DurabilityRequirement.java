package io.synap.server.core.dispatch;

import io.synap.protocol.command.Field;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.RequestParameters;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The durability that a write must reach before it is acknowledged. Immutable.
 *
 * @param onDisk whether the write must be on disk, here and on the replicas
 * @param replicas the number of replicas that must have the write
 * @param timeoutMillis how long the answer waits for them
 */
public record DurabilityRequirement(boolean onDisk, int replicas, long timeoutMillis) {
    /** The server's configured durability. */
    public static final DurabilityRequirement DEFAULT = new DurabilityRequirement(false, 0, 0);

    /** A server has at most so many replicas. */
    public static final int REPLICAS_MAX = 32;

    /** The parameters of requests, and the fields of envelopes. */
    public static final Field DISK = Field.string(
                    "durability",
                    "With fsync the response waits until the write is on disk. Also the header X-Synap-Durability.")
            .oneOf("default", "fsync");

    public static final Field REPLICAS = Field.integer(
                    "replicas",
                    "The response waits until so many replicas have the write. With fewer it is the error"
                            + " DURABILITY_UNKNOWN, although the write has happened. Also the header X-Synap-Replicas.")
            .range(0, REPLICAS_MAX);
    public static final Field TIMEOUT = Field.integer(
                    "replicas_timeout_ms",
                    "How long the response waits for replicas. Also the header X-Synap-Replicas-Timeout-Ms.")
            .atLeast(1);
    public static final Set<String> NAMES = Set.of(DISK.name(), REPLICAS.name(), TIMEOUT.name());

    public static final long TIMEOUT_MILLIS = 1_000;

    /** @throws io.synap.protocol.error.SynapException INVALID_ARGUMENT if a value is out of range */
    public DurabilityRequirement {
        if (replicas < 0 || replicas > REPLICAS_MAX) {
            throw JsonObjectReader.invalid("'" + REPLICAS + "' must be from 0 to " + REPLICAS_MAX);
        }
        if (replicas > 0 && timeoutMillis < 1) {
            throw JsonObjectReader.invalid("'" + TIMEOUT + "' must be at least 1");
        }
    }

    /**
     * Reads it from a query or an envelope.
     *
     * @throws io.synap.protocol.error.SynapException INVALID_ARGUMENT
     */
    public static DurabilityRequirement of(RequestParameters from) {
        return from.has(DISK) || from.has(REPLICAS)
                ? of(from.textOrNull(DISK), from.integer(REPLICAS, 0), from.integer(TIMEOUT, TIMEOUT_MILLIS))
                : DEFAULT;
    }

    /**
     * @param disk {@code fsync}, {@code default} or null
     * @throws io.synap.protocol.error.SynapException INVALID_ARGUMENT
     */
    public static DurabilityRequirement of(@Nullable String disk, long replicas, long timeoutMillis) {
        if (disk != null && !disk.equals("fsync") && !disk.equals("default")) {
            throw JsonObjectReader.invalid("durability must be 'fsync' or 'default'");
        }
        return new DurabilityRequirement(
                "fsync".equals(disk), Math.clamp(replicas, -1, REPLICAS_MAX + 1), timeoutMillis);
    }
}
