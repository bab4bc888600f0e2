package io.synap.cli.redis;

import io.synap.cli.output.CliOutput;
import io.synap.cli.redis.RedisNodeConnections.Node;
import io.synap.cli.resp.CliRespConnection;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Value;
import io.synap.protocol.rdb.DumpPayloadWriter;
import io.synap.protocol.rdb.RdbDumpPayload;
import io.synap.protocol.rdb.RdbValueElement;
import java.io.ByteArrayInputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Keeps keys and hash fields from expiring in Synap while it replays a source. As on a replica, only the source's DEL may remove
 * them: otherwise a PERSIST, an EXPIRE or a RENAME that arrives late would miss its key. So each deadline is stored about 8,900
 * years later, and restored at the end. That needs no list of keys, and survives a crash of this program. Thread-safe.
 */
final class SuspendedExpiry {

    /** The offset added to expiry times, in milliseconds (about 8,900 years). */
    private static final long SHIFT_MILLIS = 1L << 48;

    /** The source's clock may be ahead by this much. */
    private static final long CLOCK_SKEW_MILLIS = 1000;

    /**
     * The prelude of the Lua scripts that restore TTLs. Scripts are atomic, so they never overwrite a TTL that a client
     * has set in the meantime.
     */
    private static final String SCRIPT_PRELUDE = "local shift = " + SHIFT_MILLIS + """

        local function shifted(at) return at >= shift and at < 2 * shift end
        local function original(at) return string.format('%.0f', at - shift) end
        """;

    private static final String RESTORE_KEY_TTL_SCRIPT = SCRIPT_PRELUDE + """
        local at = redis.call('PEXPIRETIME', KEYS[1])
        return shifted(at) and redis.call('PEXPIREAT', KEYS[1], original(at)) or 0
        """;
    private static final String RESTORE_FIELD_TTLS_SCRIPT = SCRIPT_PRELUDE + """
        if redis.call('TYPE', KEYS[1]).ok ~= 'hash' then return {'0', 0} end
        local page = redis.call('HSCAN', KEYS[1], ARGV[1], 'COUNT', 500, 'NOVALUES')
        local count = 0
        for _, field in ipairs(page[2]) do
          local at = redis.call('HPEXPIRETIME', KEYS[1], 'FIELDS', 1, field)[1]
          if shifted(at) then
            redis.call('HPEXPIREAT', KEYS[1], original(at), 'FIELDS', 1, field)
            count = count + 1
          end
        end
        return {page[1], count}
        """;

    private volatile boolean hasKeyTtls;
    private volatile boolean hasFieldTtls;

    boolean hasShiftedTtls() {
        return hasKeyTtls || hasFieldTtls;
    }

    boolean hasFieldTtls() {
        return hasFieldTtls;
    }

    /**
     * Shifts an expiry time, and records that key or field TTLs need restoring. Times beyond the reserved range stay
     * unchanged. The shift preserves order, so the GT and LT options behave as on the source.
     */
    private long shift(long deadline, boolean isFieldTtl) {
        if (isShifted(deadline)) {
            throw new ImportAbortedException("a TTL ends between the years 10889 and 19809, which the import reserves");
        }
        if (isFieldTtl) {
            hasFieldTtls = true;
        } else {
            hasKeyTtls = true;
        }
        return deadline < SHIFT_MILLIS ? Math.max(1, deadline) + SHIFT_MILLIS : deadline;
    }

    private static boolean isShifted(long deadline) {
        return deadline >= SHIFT_MILLIS && deadline < 2 * SHIFT_MILLIS;
    }

    /** Converts a stored expiry time back to the source's expiry time. */
    static long original(long stored) {
        return isShifted(stored) ? stored - SHIFT_MILLIS : stored;
    }

    /** Whether a deadline that Synap has stored has passed in the source. */
    static boolean hasPassed(long stored) {
        return isShifted(stored) && stored - SHIFT_MILLIS <= System.currentTimeMillis() + CLOCK_SKEW_MILLIS;
    }

    /**
     * Shifts the expiry time of a key.
     *
     * @param deadline epoch milliseconds; 0 for none
     */
    long shiftKeyExpiry(long deadline) {
        return deadline == 0 ? 0 : shift(deadline, /* isFieldTtl= */ false);
    }

    RdbValueElement shiftFieldExpiry(RdbValueElement item) {
        return item instanceof RdbValueElement.Field(byte[] name, byte[] value, long deadline) && deadline != 0
                ? new RdbValueElement.Field(name, value, shift(deadline, /* isFieldTtl= */ true))
                : item;
    }

    /** Shifts the deadlines in a translated command. Since Redis 7.0 a primary sends them as absolute times. */
    void applyTo(PropagatedCommand command) {
        switch (command.name()) {
            case "PEXPIREAT" -> command.set(2, shift(command.number(2), /* isFieldTtl= */ false));
            case "HPEXPIREAT" -> command.set(2, shift(command.number(2), /* isFieldTtl= */ true));
            case "SET" -> shiftOption(command, 3, /* isFieldTtl= */ false);
            // The options follow the command name, the key count and the key-value pairs.
            case "MSETEX" -> shiftOption(command, 2 + 2 * (int) command.number(1), /* isFieldTtl= */ false);
            case "HSETEX" -> shiftOption(command, 2, /* isFieldTtl= */ true);
            case "RESTORE" -> shiftPayload(command);
            case "EXPIRE", "PEXPIRE", "EXPIREAT", "SETEX", "PSETEX", "HEXPIRE", "HPEXPIRE", "HEXPIREAT" ->
                throw unsupportedTtlForm(command);
            default -> {
                // Other commands do not set a TTL.
            }
        }
    }

    private static ImportAbortedException unsupportedTtlForm(PropagatedCommand command) {
        return new ImportAbortedException(
                "Redis sends the TTL of " + command.name() + " in a form that is not supported");
    }

    /** Shifts the value of PXAT or EXAT. The command's options start at argument index {@code from}. */
    private void shiftOption(PropagatedCommand command, int from, boolean isFieldTtl) {
        for (int i = from; i < command.words().size() && !command.word(i).equals("FIELDS"); i++) {
            switch (command.word(i)) {
                case "PXAT" -> command.set(i + 1, shift(command.number(i + 1), isFieldTtl));
                case "EXAT" -> {
                    command.set(i, "PXAT");
                    command.set(i + 1, shift(TimeUnit.SECONDS.toMillis(command.number(i + 1)), isFieldTtl));
                }
                case "EX", "PX" -> throw unsupportedTtlForm(command);
                default -> {
                    // Skips other options and the value of PXAT.
                }
            }
        }
    }

    /**
     * Shifts the key's expiry time in {@code RESTORE key ttl payload}, and any hash field expiry times inside the
     * payload.
     */
    private void shiftPayload(PropagatedCommand restore) {
        restore.set(2, shiftKeyExpiry(restore.number(2)));
        byte[] payload = restore.words().get(3);
        if (RdbDumpPayload.hasFieldDeadlines(payload)) {
            DumpPayloadWriter shifted = new DumpPayloadWriter(true);
            RdbDumpPayload.readValue(
                    new ByteArrayInputStream(payload),
                    payload.length,
                    RedisImportSource.STRING_BYTES_MAX,
                    item -> shifted.add(shiftFieldExpiry(item)));
            restore.words().set(3, shifted.finish());
        }
    }

    /** Restores the TTLs that this object has suspended. Returns an error message, or an empty string on success. */
    String resume(Supplier<RedisNodeConnections> connector, CliOutput output) {
        if (!hasShiftedTtls()) {
            return "";
        }
        output.note("restoring TTLs; if this is interrupted, run 'synap import restore-ttls'");
        try (RedisNodeConnections synap = connector.get()) {
            var _ = restore(synap, hasFieldTtls);
            var _ = RedisImportTarget.of(synap, /* replaces= */ true).sync();
            return "";
        } catch (SynapClientException e) {
            return "keys do not expire until you run 'synap import restore-ttls': " + e.detail();
        }
    }

    /** Restores all shifted deadlines, and returns their number. Clients may use the keys meanwhile. */
    static long restore(RedisNodeConnections nodes, boolean withFields) {
        long[] count = {0};
        // A scan can miss a key that a client renames meanwhile, so scans repeat until one finds no shifted expiry
        // time.
        for (long before = -1; before != count[0]; ) {
            before = count[0];
            for (Node node : nodes.all()) {
                node.scan((names, _) -> count[0] += restoreKeys(node, names));
                if (withFields) {
                    node.scan((names, _) -> count[0] += restoreFields(node.connection, names), "TYPE", "hash");
                }
            }
        }
        nodes.requireAllSlots();
        return count[0];
    }

    private static long restoreKeys(Node node, List<byte[]> page) {
        CliRespConnection synap = node.connection;
        List<byte[]> names =
                page.stream().filter(name -> !node.isInternalRoom(name)).toList();
        names.forEach(name -> synap.send(List.of("PEXPIRETIME", name)));
        List<byte[]> shifted = new ArrayList<>();
        for (byte[] name : names) {
            if (isShifted(synap.receive().integer())) {
                shifted.add(name);
            }
        }
        String scriptSha = shifted.isEmpty() ? "" : loadScript(synap, RESTORE_KEY_TTL_SCRIPT);
        shifted.forEach(name -> synap.send(List.of("EVALSHA", scriptSha, 1, name)));
        long count = 0;
        for (int i = 0; i < shifted.size(); i++) {
            count += synap.receive().integer();
        }
        return count;
    }

    /**
     * Restores the field TTLs of these hashes, and returns their number. The script handles one HSCAN page and returns
     * [cursor, count], so a hash is queued again until its cursor is 0.
     */
    private static long restoreFields(CliRespConnection synap, List<byte[]> names) {
        String scriptSha = names.isEmpty() ? "" : loadScript(synap, RESTORE_FIELD_TTLS_SCRIPT);
        Deque<byte[]> sent = new ArrayDeque<>(names);
        names.forEach(name -> synap.send(List.of("EVALSHA", scriptSha, 1, name, 0)));
        long count = 0;
        while (!sent.isEmpty()) {
            byte[] name = sent.removeFirst();
            List<Value> reply = synap.receive().elements();
            count += reply.get(1).integer();
            if (!reply.get(0).text().equals("0")) {
                synap.send(List.of("EVALSHA", scriptSha, 1, name, reply.get(0).text()));
                sent.addLast(name);
            }
        }
        return count;
    }

    private static String loadScript(CliRespConnection synap, String script) {
        return synap.call("SCRIPT", "LOAD", script).text();
    }
}
