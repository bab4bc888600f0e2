package io.synap.server.core.dispatch;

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
    /** What the server's configuration says. */
    public static final DurabilityRequirement DEFAULT = new DurabilityRequirement(false, 0, 0);

    /** The parameters of requests, and the fields of envelopes. */
    public static final String DISK = "durability";

    public static final String REPLICAS = "replicas";
    public static final String TIMEOUT = "replicas_timeout_ms";
    public static final Set<String> NAMES = Set.of(DISK, REPLICAS, TIMEOUT);

    /** A server has at most so many. */
    public static final int REPLICAS_MAX = 32;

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
