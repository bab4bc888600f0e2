package io.synap.server.data.kv;

import static io.synap.protocol.command.CommandRoute.get;
import static io.synap.protocol.command.CommandRoute.post;
import static io.synap.protocol.command.CommandRoute.put;
import static io.synap.protocol.command.CommonCommandFields.SUCCESS;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.JsonType.ANY;
import static io.synap.protocol.command.RedisCommandFlag.DENYOOM;
import static io.synap.protocol.command.RedisCommandFlag.FAST;
import static io.synap.server.data.kv.KvFields.AMOUNT;
import static io.synap.server.data.kv.KvFields.ENCODED_VALUE;
import static io.synap.server.data.kv.KvFields.IF_VERSION;
import static io.synap.server.data.kv.KvFields.KEEP_TTL;
import static io.synap.server.data.kv.KvFields.KEY;
import static io.synap.server.data.kv.KvFields.LENGTH;
import static io.synap.server.data.kv.KvFields.NEW_VALUE;
import static io.synap.server.data.kv.KvFields.NX;
import static io.synap.server.data.kv.KvFields.PAIRS;
import static io.synap.server.data.kv.KvFields.TTL;
import static io.synap.server.data.kv.KvFields.TTL_MS;
import static io.synap.server.data.kv.KvFields.UNWRAPPED_VALUE_RESULT;
import static io.synap.server.data.kv.KvFields.VERSION;
import static io.synap.server.data.kv.KvFields.XX;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.command.ResourceKind;
import io.synap.protocol.command.RetrySafety;

/**
 * Declares the commands on string values. Immutable.
 *
 * <p>{@code modify} declares a write that also needs read permission, and {@code take} a write that returns stored
 * values. {@code redis} gives the Redis name, arity (negative for a minimum), key positions and flags. {@code at} adds
 * an HTTP route, and {@code compatible} marks a route of the hivellm/synap-compatible API. {@code countedAs} sets the
 * metric label.
 */
public final class KvValueDescriptors {
    // These routes have handlers of their own.
    static final CommandRoute GET_ROUTE = get("/api/v1/kv/{key}")
            .withPreconditions()
            .produces("application/json", "application/octet-stream")
            .withSummary("Read a value, with its version as entity tag.")
            .query(optional(KvFields.RAW))
            .returns(optional(KEY, KvFields.KEY_BASE64), ENCODED_VALUE, VERSION, optional(TTL_MS));

    static final CommandRoute PUT_ROUTE = put("/api/v1/kv/{key}")
            .withBody(CommandRoute.Body.RAW)
            .withPreconditions()
            .withSummary("Set a value from the raw request body or from a JSON object.")
            .query(optional(KvFields.RAW, TTL, TTL_MS, KvFields.EXPIRE_AT_MS, NX, XX, KEEP_TTL, KvFields.RETURN_OLD))
            .requestBody(
                    NEW_VALUE,
                    optional(TTL, TTL_MS, KvFields.EXPIRE_AT_MS, NX, XX, KEEP_TTL, KvFields.RETURN_OLD, IF_VERSION))
            .returns(
                    optional(KEY, KvFields.KEY_BASE64),
                    VERSION,
                    CommonCommandFields.CREATED,
                    optional(
                            KvFields.OLD_VALUE,
                            string("old_value_base64", "The previous value, if it is not UTF-8."),
                            CommonCommandFields.ENCODING));

    static final CommandRoute GETSET_ROUTE = post("/api/v1/kv/{key}/getset")
            .withSummary("Set a value and return the old one.")
            .returns(
                    optional(
                            string("value", "The previous value; null if the key was absent.")
                                    .orNull(),
                            KvFields.VALUE_BASE64,
                            CommonCommandFields.ENCODING),
                    VERSION);

    static final CommandRoute GETDEL_ROUTE = post("/api/v1/kv/{key}/getdel")
            .withSummary("Delete a key and return its value.")
            .returns(ENCODED_VALUE);

    static final CommandRoute MGET_ROUTE = post("/api/v1/kv/mget")
            .withSummary("Read several keys.")
            .returns(array("data", KvFields.KEY_VALUE, "One item for each key, in the order of the request."));

    static final CommandRoute MSET_ROUTE = post("/api/v1/kv/mset")
            .withSummary("Set several keys atomically.")
            .returns(SUCCESS, CommonCommandFields.COUNT);

    static final CommandRoute MSETNX_ROUTE = post("/api/v1/kv/msetnx")
            .requestBody(PAIRS)
            .withSummary("Set several keys atomically if none of them exists.");

    static final CommandRoute GETRANGE_ROUTE = get("/api/v1/kv/{key}/getrange")
            .withSummary("Return a part of a value. Both ends are included; a negative index counts from the end.")
            .returns(ENCODED_VALUE);

    public static final CommandGroup ALL = new CommandGroup(CommandFamily.KV);
    private static final CommandGroup SINGLE_KEY = ALL.onResource(ResourceKind.KEY, KEY);

    /** Single-key commands whose retries are deduplicated within a client session. */
    private static final CommandGroup DEDUPLICATED =
            SINGLE_KEY.withDefaults(command -> command.withRetrySafety(RetrySafety.IN_SESSION));

    static final CommandSpec GET = SINGLE_KEY
            .read("kv.get", "Returns the value of a key.")
            .takes(optional(KvFields.VALUE_FORMAT, KvFields.WITH_VERSION))
            .redis("GET", 2, KeySpec.ONE, FAST)
            .returns(UNWRAPPED_VALUE_RESULT)
            .route(GET_ROUTE)
            .route(get("/kv/get/{key}")
                    .compatible()
                    .withSummary("Return a value as a string, or as numbers with type=bytes."));
    static final CommandSpec SET = DEDUPLICATED
            .write("kv.set", "Sets a key, if its condition holds.")
            .takes(KvFields.SET_ARGUMENTS)
            .returns(KvFields.SET_RESULT)
            .redis("SET", -3, KeySpec.ONE, DENYOOM)
            .route(PUT_ROUTE)
            .route(post("/kv/set").compatible());
    static final CommandSpec SETNX = DEDUPLICATED
            .write("kv.setnx", "Sets a key that does not exist.")
            .variantOf(SET)
            .redis("SETNX", 3, KeySpec.ONE, DENYOOM, FAST);
    static final CommandSpec SETEX = DEDUPLICATED
            .write("kv.setex", "Sets a key with a TTL in seconds.")
            .variantOf(SET)
            .redis("SETEX", 4, KeySpec.ONE, DENYOOM);
    static final CommandSpec PSETEX = DEDUPLICATED
            .write("kv.psetex", "Sets a key with a TTL in milliseconds.")
            .variantOf(SET)
            .redis("PSETEX", 4, KeySpec.ONE, DENYOOM);
    static final CommandSpec GETSET = DEDUPLICATED
            .writeReturningData("kv.getset", "Sets a key and returns its old value.")
            .takes(NEW_VALUE)
            .redis("GETSET", 3, KeySpec.ONE, DENYOOM, FAST)
            .returns(UNWRAPPED_VALUE_RESULT)
            .route(GETSET_ROUTE)
            .route(post("/kv/{key}/getset").compatible());
    static final CommandSpec GETDEL = DEDUPLICATED
            .writeReturningData("kv.getdel", "Returns a value and removes the key.")
            .redis("GETDEL", 2, KeySpec.ONE, FAST)
            .withMetricLabel("getset")
            .route(GETDEL_ROUTE);
    static final CommandSpec GETEX = SINGLE_KEY
            .writeReturningData("kv.getex", "Returns a value and changes when the key expires.")
            .takes(KvFields.EXPIRY_ARGUMENTS, optional(KvFields.PERSIST, KvFields.VALUE_FORMAT, KvFields.WITH_VERSION))
            .redis("GETEX", -2, KeySpec.ONE, FAST)
            .withRetrySafety(RetrySafety.FREELY)
            .withMetricLabel("getset");
    static final CommandSpec MGET = ALL.read("kv.mget", "Returns the values of several keys.")
            .takes(KvFields.KEYS)
            .returns(array("values", ANY, "The value of each key; null if it is absent."))
            .onResource(ResourceKind.KEY, KvFields.KEYS)
            .redis("MGET", -2, KeySpec.ALL, FAST)
            .route(MGET_ROUTE);
    static final CommandSpec MSET = ALL.write("kv.mset", "Sets several keys atomically.")
            .takes(PAIRS)
            .returns(SUCCESS)
            .onResource(ResourceKind.KEY, PAIRS)
            .withRetrySafety(RetrySafety.IN_SESSION)
            .redis("MSET", -3, KeySpec.EVERY_SECOND, DENYOOM)
            .route(MSET_ROUTE);
    static final CommandSpec MSETNX = ALL.write("kv.msetnx", "Sets several keys if none of them exists.")
            .variantOf(MSET)
            .takes(KvFields.SINGLE_PAIR)
            .onResource(ResourceKind.KEY, PAIRS)
            .withRetrySafety(RetrySafety.IN_SESSION)
            .redis("MSETNX", -3, KeySpec.EVERY_SECOND, DENYOOM)
            .route(MSETNX_ROUTE)
            .route(post("/kv/msetnx").compatible());
    static final CommandSpec MSETEX = ALL.write(
                    "kv.msetex", "Sets several keys atomically, with a condition and a time to live.")
            .redisOnly("MSETEX", -4, KeySpec.COUNTED_PAIRS, DENYOOM);
    static final CommandSpec DELIFEQ = ALL.writeReturningData("kv.delifeq", "Removes a key if it has this value.")
            .redisOnly("DELIFEQ", 3, KeySpec.ONE, FAST);
    static final CommandSpec APPEND = DEDUPLICATED
            .write("kv.append", "Appends to a value.")
            .takes(NEW_VALUE)
            .returns(LENGTH, VERSION)
            .redis("APPEND", 3, KeySpec.ONE, DENYOOM, FAST)
            .route(post("/api/v1/kv/{key}/append"))
            .route(post("/kv/{key}/append").compatible());
    static final CommandSpec STRLEN = SINGLE_KEY
            .read("kv.strlen", "Returns the length of a value.")
            .returns(LENGTH)
            .redis("STRLEN", 2, KeySpec.ONE, FAST)
            .route(get("/api/v1/kv/{key}/strlen")
                    .withSummary("Return the length of a value in bytes; 0 if the key is absent."))
            .route(get("/kv/{key}/strlen").compatible());
    static final CommandSpec GETRANGE = SINGLE_KEY
            .read("kv.getrange", "Returns a part of a value.")
            .takes(KvFields.START, KvFields.END)
            .redis("GETRANGE", 4, KeySpec.ONE)
            .returns(UNWRAPPED_VALUE_RESULT)
            .route(GETRANGE_ROUTE)
            .route(get("/kv/{key}/getrange").compatible());
    static final CommandSpec SUBSTR = SINGLE_KEY
            .read("kv.substr", "Returns a part of a value; the older name of GETRANGE.")
            .takes(KvFields.START, KvFields.END)
            .redis("SUBSTR", 4, KeySpec.ONE)
            .withMetricLabel("getrange");
    static final CommandSpec SETRANGE = DEDUPLICATED
            .write("kv.setrange", "Overwrites a part of a value.")
            .takes(KvFields.OFFSET, NEW_VALUE)
            .returns(LENGTH, VERSION)
            .redis("SETRANGE", 4, KeySpec.ONE, DENYOOM)
            .route(post("/api/v1/kv/{key}/setrange"))
            .route(post("/kv/{key}/setrange").compatible());
    static final CommandSpec INCR = DEDUPLICATED
            .readWrite("kv.incr", "Adds one to an integer.")
            .takes(optional(AMOUNT, KvFields.DELTA))
            .returns(KvFields.INCREMENT_RESULT)
            .redis("INCR", 2, KeySpec.ONE, DENYOOM, FAST);
    static final CommandSpec DECR = DEDUPLICATED
            .readWrite("kv.decr", "Subtracts one from an integer.")
            .variantOf(INCR)
            .redis("DECR", 2, KeySpec.ONE, DENYOOM, FAST);
    static final CommandSpec INCRBY = DEDUPLICATED
            .readWrite("kv.incrby", "Adds to an integer.")
            .takes(AMOUNT)
            .returns(KvFields.INCREMENT_RESULT)
            .redis("INCRBY", 3, KeySpec.ONE, DENYOOM, FAST)
            .withMetricLabel("incr")
            .route(post("/api/v1/kv/{key}/incr")
                    .withSummary("Add to an integer.")
                    .requestBody(optional(AMOUNT)));
    static final CommandSpec DECRBY = DEDUPLICATED
            .readWrite("kv.decrby", "Subtracts from an integer.")
            .variantOf(INCRBY)
            .redis("DECRBY", 3, KeySpec.ONE, DENYOOM, FAST);
    static final CommandSpec INCRBYFLOAT = DEDUPLICATED
            .readWrite("kv.incrbyfloat", "Adds to a decimal number.")
            .takes(KvFields.DECIMAL_AMOUNT)
            .returns(KvFields.TEXT_VALUE, VERSION)
            .redis("INCRBYFLOAT", 3, KeySpec.ONE, DENYOOM, FAST)
            .withMetricLabel("incrfloat")
            .route(post("/api/v1/kv/{key}/incrbyfloat")
                    .withSummary("Add to a decimal number; the exact sum is returned as text."));
    static final CommandSpec LIMIT_TAKE = DEDUPLICATED
            .readWrite("limit.take", "Takes tokens from a rate limiter, if enough are available.")
            .takes(KvFields.RATE, optional(KvFields.PERIOD_MS, KvFields.BURST, KvFields.QUANTITY))
            .returns(
                    flag("allowed", "Whether the request is allowed. If not, no tokens were taken."),
                    integer("limit", "The burst size."),
                    integer("remaining", "The number of remaining tokens."),
                    integer(
                            "retry_after_ms",
                            "The time until this quantity is allowed; 0 if it was, -1 if it is more than" + " limit."),
                    integer("reset_after_ms", "The time until the limiter is fully refilled."))
            .redis("CL.THROTTLE", -5, KeySpec.ONE, DENYOOM, FAST)
            .route(post("/api/v1/limit/{key}/take")
                    .withSummary("Take tokens from a rate limiter; the response says whether the request is allowed."));

    private KvValueDescriptors() {}
}
