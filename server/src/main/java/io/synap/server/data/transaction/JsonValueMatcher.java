package io.synap.server.data.transaction;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.value.BoundedJsonParser;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Compares stored values with the JSON that the conditions of one transaction expect. Confined to one event loop.
 *
 * <p>The shards are locked meanwhile, so the work is bounded. A stored value is parsed at most once for each version:
 * after a match, later conditions are compared with the shortest text that has matched. That text is part of the request,
 * so these comparisons take linear time in the request's size, and no parsed document stays on the heap.
 */
final class JsonValueMatcher {
    /** A longer value is only compared byte by byte. */
    private static final int VALUE_BYTES_MAX = 1 << 20;

    /** The total size of the stored values that one transaction may parse. */
    private static final int PARSED_BYTES_MAX = 16 << 20;

    /** One state of a key, or of a field of its hash. Each write of a transaction gives its key another version. */
    record StoredValue(Bytes key, Optional<Bytes> field, long version) {}

    private final Map<StoredValue, Bytes> shortestMatches = new HashMap<>();
    private int parsedBytes;

    /**
     * Whether a stored value is a JSON text of the expected value.
     *
     * @param reader returns the value, cut one byte after the given length, or null if it is absent
     * @throws SynapException LIMIT_REACHED
     */
    boolean matches(StoredValue value, IntFunction<byte @Nullable []> reader, Bytes expected) {
        Bytes shortestMatch = shortestMatches.get(value);
        if (shortestMatch != null) {
            return isSameJson(value, shortestMatch.toArray(), expected);
        }
        byte[] stored = reader.apply(Math.max(expected.length(), VALUE_BYTES_MAX));
        if (stored == null) {
            return false;
        }
        if (Arrays.equals(stored, expected.toArray())) {
            return true;
        }
        if (stored.length > VALUE_BYTES_MAX) {
            return false;
        }
        parsedBytes += stored.length;
        if (parsedBytes > PARSED_BYTES_MAX) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "the conditions of a transaction can compare at most " + (PARSED_BYTES_MAX >> 20)
                            + " MiB of stored values as JSON; give 'equals' as a string, or watch the key's version");
        }
        return isSameJson(value, stored, expected);
    }

    /** Compares a text of the stored value with the expected one, and remembers a match. */
    private boolean isSameJson(StoredValue value, byte[] text, Bytes expected) {
        try {
            if (!BoundedJsonParser.read(text)
                    .equals(JsonValueMatcher::compareScalars, BoundedJsonParser.read(expected.toArray()))) {
                return false;
            }
        } catch (SynapException e) {
            if (e.code() != ErrorCode.MALFORMED) {
                throw e;
            }
            return false;
        }
        shortestMatches.merge(value, expected, (earlier, later) -> earlier.length() < later.length() ? earlier : later);
        return true;
    }

    private static int compareScalars(JsonNode left, JsonNode right) {
        if (left.isNumber() && right.isNumber()) {
            return left.decimalValue().compareTo(right.decimalValue());
        }
        return left.equals(right) ? 0 : 1;
    }
}
