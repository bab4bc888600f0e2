package io.synap.cli.redis;

import io.synap.cli.redis.RedisNodeConnections.Node;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Value;
import io.synap.protocol.HashSlots;
import io.synap.protocol.rdb.DumpPayloadWriter;
import io.synap.protocol.rdb.RdbValueElement;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * A key that is written in pieces. It has another name until it is complete, and a later import starts it again. Confined to
 * one run. A method that returns a text returns why the key cannot be imported, or nothing.
 */
final class LargeKeyImporter {

    private static final int COMMAND_WORDS = 2000;
    private static final int PIPELINE_COMMANDS = 1000;

    private final RedisImportTarget target;
    private final ImportedKey key;
    private final Node node;
    private final byte[] temporary;

    /** The key exists and stays, so the pieces are only compared with it. */
    private final boolean isKept;

    private final ValueDigest digest = new ValueDigest();
    private final List<List<Object>> commands = new ArrayList<>();
    private boolean hasEvents;
    private boolean hasStarted;
    private boolean hasLostPending;

    LargeKeyImporter(RedisImportTarget target, ImportedKey key) {
        this.target = target;
        this.key = key;
        node = target.nodes().of(key.name());
        temporary = temporaryName(key.name());
        isKept = !target.replaces() && target.has(key);
    }

    /** It starts with the name, so that the same rights apply, and is in the same slot, so that RENAME moves no data. */
    private static byte[] temporaryName(byte[] name) {
        int slot = HashSlots.slotOf(name);
        for (int i = 0; ; i++) {
            byte[] suffix = (":importing:" + i).getBytes(StandardCharsets.US_ASCII);
            byte[] longer = ByteBuffer.allocate(name.length + suffix.length)
                    .put(name)
                    .put(suffix)
                    .array();
            if (HashSlots.slotOf(longer) == slot) {
                return longer;
            }
        }
    }

    String write(List<RdbValueElement> items) {
        if (isKept) {
            items.forEach(digest);
            return "";
        }
        try {
            if (!hasStarted) {
                var _ = target.select(key).connection.call("UNLINK", temporary);
                hasStarted = true;
            }
        } catch (SynapClientException e) {
            return RedisImportTarget.refusal(e);
        }
        commands.clear();
        // Deadlines last, so that they do not split the command that sets the fields.
        items.forEach(this::add);
        items.forEach(this::addDeadline);
        String obstacle = commands.stream()
                .map(target::obstacle)
                .filter(text -> !text.isEmpty())
                .findAny()
                .orElse("");
        for (int from = 0; from < commands.size() && obstacle.isEmpty(); from += PIPELINE_COMMANDS) {
            obstacle = execute(commands.subList(from, Math.min(commands.size(), from + PIPELINE_COMMANDS)));
        }
        return obstacle;
    }

    private String execute(List<List<Object>> pipeline) {
        pipeline.forEach(node.connection::send);
        String obstacle = "";
        for (List<Object> command : pipeline) {
            try {
                Value reply = node.connection.receive();
                hasLostPending |=
                        command.getFirst().equals("XCLAIM") && reply.elements().isEmpty();
            } catch (SynapClientException e) {
                String refusal = RedisImportTarget.refusal(e);
                obstacle = obstacle.isEmpty() ? refusal : obstacle;
            }
        }
        return obstacle;
    }

    private void add(RdbValueElement item) {
        switch (item) {
            case RdbValueElement.Element element -> extend("RPUSH", element.value());
            case RdbValueElement.Member member -> extend("SADD", member.name());
            case RdbValueElement.Scored scored ->
                extend("ZADD", Double.toString(scored.score()).replace("Infinity", "inf"), scored.name());
            case RdbValueElement.Field field -> extend("HSET", field.name(), field.value());
            case RdbValueElement.Event event -> {
                command("XADD", temporary, event.id()).addAll(event.fields());
                hasEvents = true;
            }
            case RdbValueElement.Counters at
            when hasEvents ->
                command("XSETID", temporary, at.last(), "ENTRIESADDED", at.added(), "MAXDELETEDID", at.removed());
            case RdbValueElement.Counters _ -> command("RESTORE", temporary, 0, DumpPayloadWriter.of(List.of(item)));
            case RdbValueElement.Group at ->
                command("XGROUP", "CREATE", temporary, at.name(), at.last(), "ENTRIESREAD", at.read());
            case RdbValueElement.Reader at -> command("XGROUP", "CREATECONSUMER", temporary, at.group(), at.name());
            case RdbValueElement.Pending at ->
                command("XCLAIM", temporary, at.group(), at.reader(), 0, at.id(), "FORCE", "JUSTID")
                        .addAll(List.of("TIME", at.deliveredAt(), "RETRYCOUNT", at.deliveries()));
            case RdbValueElement.Text _, RdbValueElement.Unsupported _ ->
                throw new IllegalStateException("not a piece of a collection");
        }
    }

    private void addDeadline(RdbValueElement item) {
        if (item instanceof RdbValueElement.Field field && field.deadline() != 0) {
            command("HPEXPIREAT", temporary, field.deadline(), "FIELDS", 1, field.name());
        }
    }

    private void extend(String name, Object... words) {
        if (commands.isEmpty() || commands.getLast().size() > COMMAND_WORDS) {
            command(name, temporary);
        }
        commands.getLast().addAll(List.of(words));
    }

    private List<Object> command(Object... words) {
        commands.add(new ArrayList<>(List.of(words)));
        return commands.getLast();
    }

    /** Gives the key its deadline and its name. */
    String complete() {
        if (isKept) {
            node.connection.send(List.of("DUMP", key.name()));
            return RedisImportTarget.receivesSame(node, digest) ? "" : RedisImportTarget.EXISTS;
        }
        try {
            if (key.deadline() != 0) {
                var _ = node.connection.call("PEXPIREAT", temporary, key.deadline());
            }
            Value renamed = node.connection.call(target.replaces() ? "RENAME" : "RENAMENX", temporary, key.name());
            return renamed.equals(new Value.Whole(0)) ? RedisImportTarget.EXISTS : "";
        } catch (SynapClientException e) {
            boolean hasExpired = key.deadline() != 0 && e.detail().equals("no such key");
            return hasExpired ? "" : RedisImportTarget.refusal(e);
        }
    }

    /** Removes the pieces of a key that was not completed. */
    void discard() {
        if (hasStarted) {
            var _ = node.connection.call("UNLINK", temporary);
        }
    }

    boolean hasLostPending() {
        return hasLostPending;
    }
}
