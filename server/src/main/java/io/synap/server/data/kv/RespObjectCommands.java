package io.synap.server.data.kv;

import io.synap.engine.kv.CollectionCursor;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.stream.RoomCopier;
import io.synap.engine.stream.StoredStreamEvent;
import io.synap.protocol.resp.RespText;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.SubcommandDispatcher;

/** OBJECT, which shows how Redis would store a value, and MEMORY USAGE. Confined to one event loop. */
public final class RespObjectCommands {
    /** The longest string that Redis reports as embstr. */
    private static final int EMBEDDED_BYTES_MAX = 44;

    /** Redis shares the objects of the integers below this, and reports their refcount as the largest int. */
    private static final int SHARED_INTEGERS = 10_000;

    private static final String POLICY_SWITCH_NOTE =
            " Please note that when switching between policies at runtime LRU and LFU data will take"
                    + " some time to adjust.";

    void register(RespCommandTable table) {
        table.add(
                KeyDescriptors.OBJECT,
                new SubcommandDispatcher("OBJECT")
                        .add("ENCODING", 3, "Return how the value of a key is kept.", RespObjectCommands::encoding)
                        .add("FREQ", 3, "Return the access frequency of a key.", RespObjectCommands::frequency)
                        .add("IDLETIME", 3, "Return the seconds since a key was used.", RespObjectCommands::idleTime)
                        .add(
                                "REFCOUNT",
                                3,
                                "Return the number of references to a value.",
                                RespObjectCommands::references));
    }

    private static void encoding(RespCommandContext call) {
        RespKeyReader.inspect(
                call,
                2,
                entry -> call.reply().bulk(encodingOf(entry)),
                room -> call.reply().bulk("stream"));
    }

    private static String encodingOf(long entry) {
        if (!KeyValueEntry.isString(entry)) {
            return CollectionCursor.redisEncodingName(entry);
        }
        if (isInteger(entry)) {
            return "int";
        }
        return KeyValueEntry.valueLength(entry) <= EMBEDDED_BYTES_MAX ? "embstr" : "raw";
    }

    private static boolean isInteger(long entry) {
        return KeyValueEntry.isString(entry)
                && !KeyValueEntry.isLarge(entry)
                && RespText.isLong(KeyValueEntry.value(entry), KeyValueEntry.valueLength(entry));
    }

    private static void references(RespCommandContext call) {
        RespKeyReader.inspect(
                call,
                2,
                entry -> {
                    long value = isInteger(entry)
                            ? RespText.toLong(KeyValueEntry.value(entry), KeyValueEntry.valueLength(entry))
                            : -1;
                    boolean isShared = value >= 0 && value < SHARED_INTEGERS;
                    call.reply().integer(isShared ? Integer.MAX_VALUE : 1);
                },
                room -> call.reply().integer(1));
    }

    /** Reads of a room are not recorded, so its idle time counts from its last event. */
    private static void idleTime(RespCommandContext call) {
        long now = call.access().now();
        RespKeyReader.inspect(
                call,
                2,
                entry -> idleTime(call, KeyValueEntry.idleMillis(entry, now)),
                room -> idleTime(
                        call,
                        now
                                - (room.length() == 0
                                        ? room.createdMillis()
                                        : StoredStreamEvent.appendTimeMillis(room.lastEvent()))));
    }

    private static void idleTime(RespCommandContext call, long millis) {
        if (isLfuPolicy(call)) {
            throw RespCommandContext.error(
                    "An LFU maxmemory policy is selected, idle time not tracked." + POLICY_SWITCH_NOTE);
        }
        call.reply().integer(Math.max(0, millis) / 1000);
    }

    private static void frequency(RespCommandContext call) {
        RespKeyReader.inspect(
                call, 2, entry -> frequency(call, KeyValueEntry.accessFrequency(entry)), room -> frequency(call, 0));
    }

    private static void frequency(RespCommandContext call, int frequency) {
        if (!isLfuPolicy(call)) {
            throw RespCommandContext.error(
                    "An LFU maxmemory policy is not selected, access frequency not tracked." + POLICY_SWITCH_NOTE);
        }
        call.reply().integer(frequency);
    }

    private static boolean isLfuPolicy(RespCommandContext call) {
        return call.loop().node().budget().policy().countsFrequency();
    }

    /** MEMORY USAGE. */
    public static void memoryUsage(RespCommandContext call) {
        for (int i = 3; i < call.count(); i += 2) {
            if (!call.is(i, "SAMPLES") || i + 1 == call.count()) {
                throw RespCommandContext.syntaxError();
            }
            if (call.integer(i + 1) < 0) {
                throw RespCommandContext.syntaxError();
            }
        }
        RespKeyReader.inspect(
                call,
                2,
                entry -> call.reply().integer(KeyValueEntry.bytes(entry)),
                room -> call.reply().integer(RoomCopier.bytes(room)));
    }
}
