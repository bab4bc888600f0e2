package io.synap.server.transport.resp;

import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.transport.resp.limit.BufferLimitException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

/** MONITOR: the connections that receive a line for each command. Thread-safe. */
public final class RespMonitorRegistry {
    /** A longer line ends with three dots. */
    private static final int LINE_CHARS_MAX = 64 * 1024;

    /** @param waiting the size of the lines on their way to the connection's event loop */
    private record Monitor(RespConnection connection, AtomicLong waiting) {}

    private final List<Monitor> all = new CopyOnWriteArrayList<>();

    boolean isEmpty() {
        return all.isEmpty();
    }

    boolean has(RespConnection connection) {
        return !isEmpty() && all.stream().anyMatch(each -> each.connection.equals(connection));
    }

    /** The handler of MONITOR. It shows all names and values, so the client must be allowed to read everything. */
    public void begin(RespCommandContext call) {
        call.caller().client().who().noteSubscriptionOrWait();
        RespConnection connection = call.connection();
        if (call.isAtomic()) {
            throw RespCommandContext.error("MONITOR isn't allowed for DENY BLOCKING client");
        }
        if (!call.allowed().rights().isUnlimited()) {
            throw new SynapException(ErrorCode.NO_PERMISSION, "MONITOR needs the permissions on all names");
        }
        if (!has(connection)) {
            all.add(new Monitor(connection, new AtomicLong()));
        }
        call.reply().ok();
    }

    void end(RespConnection connection) {
        if (!isEmpty()) {
            all.removeIf(each -> each.connection.equals(connection));
        }
    }

    /** Shows a command, unless it administers the server or can contain a password. */
    void show(RespCaller caller, RespCommandEntry command, RespArguments arguments) {
        if (isEmpty()
                || command.spec().permission() == Permission.ADMIN
                || command.spec().hasSecrets()) {
            return;
        }
        byte[] line = line(caller, arguments).getBytes(StandardCharsets.ISO_8859_1);
        for (Monitor each : all) {
            RespConnection connection = each.connection;
            boolean fits = each.waiting.addAndGet(line.length)
                    <= connection.loop().settings().pushBytesMax();
            if (!fits) {
                end(connection);
            }
            connection.loop().eventLoop().execute(() -> {
                each.waiting.addAndGet(-line.length);
                if (fits) {
                    connection.subscriptions().send(line);
                } else {
                    connection.exceeded(new BufferLimitException("resp.pubsub_buffer_bytes_max"));
                }
            });
        }
    }

    private static String line(RespCaller caller, RespArguments arguments) {
        ShardAccessor access = caller.loop().access();
        long millis = access.toWall(access.now());
        RespClientState client = caller.client();
        StringBuilder line = new StringBuilder(String.format(
                Locale.ROOT, "+%d.%03d000 [%d %s]", millis / 1000, millis % 1000, client.database(), client.address()));
        for (int i = 0; i < arguments.count() && line.length() < LINE_CHARS_MAX; i++) {
            line.append(" \"");
            for (int at = 0; at < arguments.length(i) && line.length() < LINE_CHARS_MAX; at++) {
                escape(RawMemory.getByte(arguments.address(i) + at), line);
            }
            line.append(line.length() < LINE_CHARS_MAX ? "\"" : "...\"");
        }
        return line.append("\r\n").toString();
    }

    private static void escape(byte next, StringBuilder line) {
        int special = "\\\"\n\r\t\007\b".indexOf(next);
        if (special >= 0) {
            line.append('\\').append("\\\"nrtab".charAt(special));
        } else if (next >= ' ' && next <= '~') {
            line.append((char) next);
        } else {
            line.append("\\x").append(HexFormat.of().toHexDigits(next));
        }
    }
}
