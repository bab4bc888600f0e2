package io.synap.server.data.kv;

import static io.synap.protocol.command.CommonCommandFields.ENCODING;
import static io.synap.protocol.command.Field.any;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.field;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.number;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.ofValue;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;
import static io.synap.protocol.command.JsonType.NUMBER;
import static io.synap.protocol.command.JsonType.STRING;
import static io.synap.protocol.command.JsonType.anyOf;
import static io.synap.protocol.command.JsonType.arrayOf;
import static io.synap.protocol.command.JsonType.mapOf;

import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;
import io.synap.protocol.oplog.ValueType;
import java.util.stream.Stream;

/**
 * The argument and result fields of the key-value commands, with their API descriptions. A {@code superseded} field is
 * still supported, but another field is preferred. Immutable.
 */
final class KvFields {
    // Arguments.
    static final Field KEY = string("key", "The key.");
    static final Field VALUE_FORMAT =
            string("type", "Set to 'bytes' to return the value as an array of byte values instead of a string.");
    static final Field WITH_VERSION = flag("version", "Return an object with the value and its version.");
    static final Field RAW = flag("raw", "The body is the value itself, whatever its media type.");
    static final Field VALUE_BASE64 = string("value_base64", "The value as base64, instead of value.");
    static final Field TTL_MS = integer("ttl_ms", "The TTL in milliseconds.");
    private static final Field VALUE =
            any("value", "The value. A string is stored as its text, other JSON as compact JSON text.");
    static final Field TTL = integer("ttl", "The TTL in seconds.").superseded();
    static final Field EXPIRE_AT =
            integer("expire_at", "The time of expiry, in seconds since 1970.").superseded();
    static final Field EXPIRE_AT_MS = integer("expire_at_ms", "The time of expiry.");
    static final Field AT =
            integer("at", "The time of expiry, in seconds since 1970.").superseded();
    static final Field AT_MS = integer("at_ms", "The time of expiry.").superseded();
    static final Field EXPIRY = field(
                    "expiry",
                    FieldSchema.of(
                            string("type", "seconds, milliseconds, unix_seconds or unix_milliseconds."),
                            integer("value", "The TTL or the time of expiry, in that unit.")),
                    "The expiry in the form of the hivellm/synap-compatible API.")
            .superseded();
    static final Field NX = flag("nx", "Only if the key is absent.");
    static final Field XX = flag("xx", "Only if the key exists.");
    static final Field KEEP_TTL = flag("keep_ttl", "Keep the TTL that the key has.");

    /** An alternative spelling of {@link #KEEP_TTL}. */
    static final Field KEEP_TTL_ALIAS =
            flag("keepttl", "Keep the TTL that the key has.").superseded();

    static final Field RETURN_OLD = flag("get", "Return the previous value.");
    static final Field IF_VERSION = integer(
                    "if_version", "Only if the key has this version; 0 means that it is absent.")
            .atLeast(0);
    static final Field PERSIST = flag("persist", "Remove the TTL.");
    static final Field KEYS = array("keys", STRING, "The keys; at most limits.command_batch_max.");
    static final Field START = integer("start", "The first byte; a negative number counts from the end.");
    static final Field END = integer("end", "The last byte; a negative number counts from the end.");
    static final Field OFFSET =
            integer("offset", "The first byte to overwrite.").atLeast(0);
    static final Field AMOUNT = integer("amount", "The signed amount to add or subtract; 1 by default.");
    static final Field DELTA = integer("delta", "The same as amount.");
    static final Field DECIMAL_AMOUNT =
            field("amount", anyOf(NUMBER, STRING), "The decimal increment. Send it as a string to avoid rounding.");
    static final Field RATE =
            integer("rate", "The number of tokens per period.").atLeast(1);
    static final Field PERIOD_MS = integer("period_ms", "The refill period in milliseconds; 1000 by default.")
            .atLeast(1);
    static final Field BURST =
            integer("burst", "The burst size; equal to rate by default.").atLeast(1);
    static final Field QUANTITY = integer(
                    "quantity", "The cost of this request in tokens; 1 by default. With 0 the limiter is only read.")
            .atLeast(0);
    static final Field DEL_IF_VERSION = integer("if_version", "Only if the key has this version.");
    static final Field SOURCE = string("source", "Ignored, because the path names the key.");
    static final Field DESTINATION = string("destination", "The key to write.");
    static final Field RENAME_NX = NX.about("Only if the destination is absent.");
    static final Field REPLACE = flag("replace", "Overwrite the destination if it exists.");
    static final Field GT = flag("gt", "Only if the expiry becomes later.");
    static final Field LT = flag("lt", "Only if the expiry becomes earlier.");
    static final Field PATTERN = string("pattern", "Only keys that match this glob, such as user:*.");
    static final Field TYPE_FILTER = string("type", "Only keys of this type.")
            .oneOf(Stream.of(ValueType.values()).map(ValueType::text).toArray(String[]::new));
    static final Field WITH_MEMORY = flag("memory", "Return the memory of each key.");
    static final Field CONFIRM =
            string("confirm", "Confirms that all keys are deleted.").oneOf("all");

    // Members of results.
    static final Field KEY_BASE64 = string("key_base64", "The key, if it is not UTF-8.");
    static final Field TEXT_VALUE = string("value", "The value, if it is UTF-8.");
    static final Field VERSION = integer("version", "The version of the key, which is also its entity tag.");
    static final Field OLD_VALUE = any("old_value", "The previous value, if get was asked for.");
    static final Field LENGTH =
            integer("length", "The length of the value in bytes, or the number of items of a collection.");
    private static final Field MEMORY_BYTES = integer("memory_bytes", "The memory of the key, as in MEMORY USAGE.");
    static final Field EXISTS = flag("exists", "Whether the key exists.");
    static final Field SOURCE_KEY = field(
            "source",
            anyOf(STRING, mapOf(STRING)),
            "The key that was read; an object with value_base64 if it is not UTF-8.");
    static final Field VALUE_TYPE = VALUE_FORMAT.about("The type of the value, or none if the key is absent.");
    static final Field EXPIRY_CHANGED = flag("result", "Whether the expiry has changed.");

    /** The REST API's name for {@link #EXPIRY_CHANGED}. */
    static final Field APPLIED = flag("applied", "Whether the expiry has changed.");

    static final Field SCAN_KEYS = KEYS.about("The keys of this page.");
    static final Field FLUSHED_COUNT = integer("flushed", "The number of deleted keys.");

    // Objects, and groups of fields.
    static final FieldSchema NEW_VALUE = optional(VALUE, VALUE_BASE64);
    static final FieldSchema EXPIRY_ARGUMENTS = optional(TTL, TTL_MS, EXPIRE_AT, EXPIRE_AT_MS, AT, AT_MS);
    static final FieldSchema SET_ARGUMENTS = FieldSchema.of(
            NEW_VALUE, EXPIRY_ARGUMENTS, optional(EXPIRY, NX, XX, KEEP_TTL, KEEP_TTL_ALIAS, RETURN_OLD, IF_VERSION));

    /** One element of {@link #PAIRS}. */
    private static final FieldSchema PAIRS_ELEMENT = type("KeyPair", KEY, NEW_VALUE, EXPIRY_ARGUMENTS);

    static final Field PAIRS = field(
            "pairs",
            anyOf(mapOf(JsonType.ANY), arrayOf(PAIRS_ELEMENT), arrayOf(arrayOf(JsonType.ANY))),
            "The values by their keys, or a list of pairs.");

    /** One pair in the place of {@link #PAIRS}, as SDKs of the hivellm/synap-compatible API send it. */
    static final FieldSchema SINGLE_PAIR =
            optional(KEY.about("One key, instead of pairs."), NEW_VALUE).map(Field::superseded);

    /** The object form of a value in the hivellm/synap-compatible API. */
    private static final FieldSchema COMPATIBLE_API_VALUE = type(
            "ShortValue",
            optional(
                    KEY.about("As in GET /api/v1/kv/{key}."),
                    TEXT_VALUE.about("As in GET /api/v1/kv/{key}."),
                    VALUE_BASE64.about("As in GET /api/v1/kv/{key}."),
                    ENCODING,
                    VERSION.about("As in GET /api/v1/kv/{key}."),
                    TTL_MS.about("As in GET /api/v1/kv/{key}."),
                    CommonCommandFields.ERROR));

    static final FieldSchema UNWRAPPED_VALUE_RESULT = ofValue(
            anyOf(STRING, arrayOf(JsonType.INTEGER), COMPATIBLE_API_VALUE, JsonType.NULL),
            "The value, or an object with the value and its metadata if version=true. For an absent key, null or an"
                    + " object with error.");
    static final FieldSchema ENCODED_VALUE = optional(TEXT_VALUE, VALUE_BASE64, ENCODING);
    static final FieldSchema SET_RESULT = FieldSchema.of(
            CommonCommandFields.SUCCESS,
            KEY,
            flag("written", "False if a condition has prevented the write."),
            VERSION,
            optional(OLD_VALUE));
    static final FieldSchema KEY_VALUE = type(
            "KeyValue",
            optional(KEY, KEY_BASE64),
            flag("found", "Whether the key exists."),
            ENCODED_VALUE,
            optional(VERSION, TTL_MS));
    static final FieldSchema INCREMENT_RESULT = FieldSchema.of(
            integer("value", "The value after the change."),
            optional(string("value_text", "The new value as text, if a double cannot represent it exactly.")),
            VERSION);
    static final FieldSchema RENAME_OR_COPY_RESULT =
            FieldSchema.of(CommonCommandFields.SUCCESS, SOURCE_KEY, DESTINATION);
    static final FieldSchema EXPIRY_TIMES = FieldSchema.of(
            integer("ttl", "The remaining seconds.").orNull().superseded(),
            integer("ttl_ms", "The remaining milliseconds.").orNull(),
            integer("expire_at", "The time of expiry, in seconds since 1970.")
                    .orNull()
                    .superseded(),
            integer("expire_at_ms", "The time of expiry.").orNull());
    static final FieldSchema TTL_RESULT = FieldSchema.of(EXPIRY_TIMES, EXISTS);
    static final FieldSchema KEY_INFO = type(
            "KeyInfo",
            optional(KEY, KEY_BASE64, ENCODING),
            VERSION,
            LENGTH,
            optional(VALUE_TYPE, EXPIRE_AT_MS, MEMORY_BYTES));
    private static final FieldSchema OPERATION_COUNTS = type(
            "KeyOperations",
            integer("gets", "The number of get commands."),
            integer("sets", "The number of set commands."),
            integer("dels", "The number of delete commands."),
            integer("hits", "The reads that found their key."),
            integer("misses", "The reads that did not find their key."));
    static final FieldSchema KEY_STATS = type(
            "KeyStats",
            integer("total_keys", "The number of keys."),
            integer("expiring_keys", "The number of keys with a TTL."),
            integer("total_memory_bytes", "The memory of all keys and values."),
            field("operations", OPERATION_COUNTS, "The command counts since the server started."),
            number("hit_rate", "The share of hits among the reads, from 0 to 1."),
            CommonCommandFields.MISSING_GROUPS);

    private KvFields() {}
}
