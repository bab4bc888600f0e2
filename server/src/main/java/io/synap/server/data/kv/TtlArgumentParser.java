package io.synap.server.data.kv;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.RequestParameters;
import org.jspecify.annotations.Nullable;

/** Parses a key's TTL or deadline from the arguments of a command. Stateless. */
final class TtlArgumentParser {
    private static final String[] NAMES = {"ttl", "ttl_ms", "expire_at", "expire_at_ms", "at", "at_ms"};

    private TtlArgumentParser() {}

    /** Returns the deadline in milliseconds since 1970; 0 if there is none. */
    static long read(RequestParameters arguments, long now) {
        String found = null;
        for (String name : NAMES) {
            if (arguments.has(name)) {
                if (found != null) {
                    throw JsonObjectReader.invalid("'" + found + "' and '" + name + "' exclude each other");
                }
                found = name;
            }
        }
        if (found == null) {
            return 0;
        }
        long number = arguments.integer(found);
        return switch (found) {
            case "ttl" -> relativeDeadline(now, number, 1000);
            case "ttl_ms" -> relativeDeadline(now, number, 1);
            case "expire_at", "at" -> absoluteDeadline(number, 1000);
            default -> absoluteDeadline(number, 1);
        };
    }

    /**
     * Returns the fields if they have a deadline.
     *
     * @throws SynapException INVALID_ARGUMENT if they have none
     */
    static JsonObjectReader requireDeadline(JsonObjectReader arguments) {
        for (String name : NAMES) {
            if (arguments.has(name)) {
                return arguments;
            }
        }
        throw JsonObjectReader.invalid("one of 'ttl', 'ttl_ms', 'expire_at' and 'expire_at_ms' is needed");
    }

    /** Like {@link #requireDeadline}, but refuses deadlines in seconds, for the millisecond commands. */
    static JsonObjectReader requireDeadlineInMillis(JsonObjectReader arguments) {
        if (arguments.has(KvFields.TTL) || arguments.has(KvFields.EXPIRE_AT) || arguments.has(KvFields.AT)) {
            throw JsonObjectReader.invalid("this command counts milliseconds: use 'ttl_ms' or 'expire_at_ms'");
        }
        return requireDeadline(arguments);
    }

    /** Reads {@code expiry: {type, value}} of the hivellm/synap-compatible API, which replaces {@code ttl}. */
    static long readExpiry(@Nullable JsonNode expiry, long now) {
        if (expiry == null || expiry.isNull()) {
            return 0;
        }
        JsonObjectReader fields = JsonObjectReader.of(expiry);
        String type = fields.text("type");
        long number = fields.integer("value");
        return switch (type) {
            case "seconds" -> relativeDeadline(now, number, 1000);
            case "milliseconds" -> relativeDeadline(now, number, 1);
            case "unix_seconds" -> absoluteDeadline(number, 1000);
            case "unix_milliseconds" -> absoluteDeadline(number, 1);
            default ->
                throw JsonObjectReader.invalid(
                        "expiry.type must be seconds, milliseconds, unix_seconds or unix_milliseconds");
        };
    }

    private static long relativeDeadline(long now, long number, long unitMillis) {
        if (number <= 0 || number > (Long.MAX_VALUE - now) / unitMillis) {
            throw new SynapException(ErrorCode.INVALID_EXPIRE);
        }
        return now + number * unitMillis;
    }

    private static long absoluteDeadline(long number, long unitMillis) {
        if (number <= 0 || number > Long.MAX_VALUE / unitMillis) {
            throw new SynapException(ErrorCode.INVALID_EXPIRE);
        }
        return number * unitMillis;
    }
}
