package io.synap.server.core.dispatch;

import io.synap.protocol.command.Field;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.RequestParameters;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The durability that a write must reach before it is acknowledged. Immutable.
 *
 * @param onDisk whether the write must be on disk, on this node and on the replicas
 * @param replicas the number of replicas that must have the write
 * @param timeoutMillis how long the response waits for the replicas
 */
public record DurabilityRequirement(boolean onDisk, int replicas, long timeoutMillis) {
    /** The server's configured durability. */
    public static final DurabilityRequirement DEFAULT =
            new DurabilityRequirement(/* onDisk= */ false, /* replicas= */ 0, /* timeoutMillis= */ 0);

    /** The maximum number of replicas of a server. */
    public static final int REPLICAS_MAX = 32;

    /** Requests an fsync. Like the next two fields, it is a query parameter or an envelope field. */
    public static final Field DISK = Field.string(
                    "durability",
                    "With fsync the response waits until the write is on disk. Also the header X-Synap-Durability.")
            .oneOf("default", "fsync");

    public static final Field REPLICAS = Field.integer(
                    "replicas",
                    "The response waits until this many replicas have the write. With fewer it fails with"
                            + " DURABILITY_UNKNOWN, although the write has happened. Also the header X-Synap-Replicas.")
            .range(0, REPLICAS_MAX);
    public static final Field TIMEOUT = Field.integer(
                    "replicas_timeout_ms",
                    "How long the response waits for replicas. Also the header X-Synap-Replicas-Timeout-Ms.")
            .atLeast(1);
    public static final Set<String> NAMES = Set.of(DISK.name(), REPLICAS.name(), TIMEOUT.name());

    public static final long DEFAULT_TIMEOUT_MILLIS = 1_000;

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
     * Parses the requirement from a query or an envelope.
     *
     * @throws io.synap.protocol.error.SynapException INVALID_ARGUMENT
     */
    public static DurabilityRequirement of(RequestParameters parameters) {
        return parameters.has(DISK) || parameters.has(REPLICAS)
                ? of(
                        parameters.textOrNull(DISK),
                        parameters.integer(REPLICAS, 0),
                        parameters.integer(TIMEOUT, DEFAULT_TIMEOUT_MILLIS))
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
