package io.synap.server.transport.resp;

import io.synap.extension.text.TextTruncation;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.security.MissingGrantException;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;

/** The latest refusals of commands and logins on connections of the Redis protocol, for ACL LOG. Thread-safe. */
public final class AclLog {
    private static final int ENTRIES_MAX = 128;
    private static final int TEXT_CHARS_MAX = 1024;

    /** The grouping key of refusals, in Redis' format. */
    private record Refusal(String reason, String context, String object, String user) {}

    /** @param client the line of CLIENT LIST at the last refusal */
    private record Entry(Refusal refusal, long id, long count, long firstMillis, long lastMillis, String client) {}

    private final SequencedMap<Refusal, Entry> oldestFirst = new LinkedHashMap<>();
    private long nextId;

    /** Records a command that failed with NO_PERMISSION. */
    void recordRefusal(RespConnection connection, String command, boolean inScript, SynapException error) {
        String reason = "command";
        String object = command;
        if (error instanceof MissingGrantException missing && !missing.name().isEmpty()) {
            reason = missing.domain() == PermissionDomain.PUBSUB ? "channel" : "key";
            object = missing.name();
        }
        RespClientState client = connection.client();
        String context = inScript ? "lua" : client.transaction() != null ? "multi" : "toplevel";
        add(connection, new Refusal(reason, context, object, TextTruncation.truncate(client.user(), TEXT_CHARS_MAX)));
    }

    public void loginFailed(RespConnection connection, String user) {
        add(connection, new Refusal("auth", "toplevel", "AUTH", TextTruncation.truncate(user, TEXT_CHARS_MAX)));
    }

    private void add(RespConnection connection, Refusal refusal) {
        RespEventLoop loop = connection.loop();
        add(
                refusal,
                loop.node().wallClock().millis(),
                RespClientListEntry.describe(connection, loop.access().now()));
    }

    private synchronized void add(Refusal refusal, long now, String client) {
        Entry previous = oldestFirst.get(refusal);
        oldestFirst.putLast(
                refusal,
                previous == null
                        ? new Entry(refusal, nextId++, 1, now, now, client)
                        : new Entry(refusal, previous.id(), previous.count() + 1, previous.firstMillis(), now, client));
        if (oldestFirst.size() > ENTRIES_MAX) {
            var _ = oldestFirst.pollFirstEntry();
        }
    }

    public synchronized void clear() {
        oldestFirst.clear();
    }

    private synchronized List<Entry> latest(long countMax) {
        return oldestFirst.reversed().values().stream().limit(countMax).toList();
    }

    /** Replies with the latest entries, newest first. */
    public void write(RespReplyEncoder reply, long countMax, long nowMillis) {
        List<Entry> entries = latest(countMax);
        reply.array(entries.size());
        for (Entry entry : entries) {
            Refusal refusal = entry.refusal();
            reply.map(10);
            reply.field("count", entry.count());
            reply.field("reason", refusal.reason());
            reply.field("context", refusal.context());
            reply.bulk("object");
            reply.bulk(refusal.object().getBytes(StandardCharsets.UTF_8));
            reply.bulk("username");
            reply.bulk(refusal.user().getBytes(StandardCharsets.UTF_8));
            reply.bulk("age-seconds");
            reply.doubleValue(Math.max(0, nowMillis - entry.lastMillis()) / 1000.0);
            reply.field("client-info", entry.client());
            reply.field("entry-id", entry.id());
            reply.field("timestamp-created", entry.firstMillis());
            reply.field("timestamp-last-updated", entry.lastMillis());
        }
    }
}
