package io.synap.cli.redis;

import io.synap.cli.redis.RedisNodeConnections.Node;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Value;
import io.synap.protocol.HashSlots;
import io.synap.protocol.rdb.DumpPayloadWriter;
import io.synap.protocol.rdb.RdbValueElement;
import io.synap.protocol.rdb.RdbValueElement.StreamId;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Imports a large Redis key into Synap in chunks. The chunks go to a temporary key that is renamed when it is complete;
 * a resumed import restarts the key. A "deadline" is an expiry time in epoch milliseconds, or 0 for none. Confined to
 * one run.
 *
 * <p>Methods that return a string return the reason for skipping the key, or an empty string on success.
 */
final class LargeKeyImporter {

    private static final int COMMAND_ARGUMENTS_MAX = 2000;
    private static final int PIPELINE_COMMANDS = 1000;

    private final RedisImportTarget target;
    private final ImportedKey key;
    private final Node node;
    private final byte[] temporaryKey;

    /** Whether the key already exists and must not be replaced, so the chunks are only compared with it. */
    private final boolean keepsExistingKey;

    private final ValueDigest digest = new ValueDigest();
    private final List<List<Object>> commands = new ArrayList<>();
    private boolean hasStreamEntries;
    private boolean hasStarted;
    private boolean hasLostMemoryBytes;

    /** The pending entries that XCLAIM has ignored because their events were deleted, by id. */
    private final SortedMap<StreamId, List<RdbValueElement.Pending>> withoutEvents = new TreeMap<>();

    private long withoutEventsCount;

    /** The pending entry of each XCLAIM in {@link #commands}. */
    private final IdentityHashMap<List<Object>, RdbValueElement.Pending> claims = new IdentityHashMap<>();

    LargeKeyImporter(RedisImportTarget target, ImportedKey key) {
        this(target, key, temporaryName(key.name()), !target.replaces() && target.has(key));
    }

    private LargeKeyImporter(RedisImportTarget target, ImportedKey key, byte[] temporaryKey, boolean keepsExistingKey) {
        this.target = target;
        this.key = key;
        node = target.nodes().nodeFor(key.name());
        this.temporaryKey = temporaryKey;
        this.keepsExistingKey = keepsExistingKey;
    }

    /**
     * Derives the temporary key's name. It has the real name as a prefix, so the same permissions apply, and the same
     * hash slot, so RENAME moves no data.
     */
    private static byte[] temporaryName(byte[] name) {
        int slot = HashSlots.slotOf(name);
        for (int i = 0; ; i++) {
            byte[] suffix = (":importing:" + i).getBytes(StandardCharsets.US_ASCII);
            byte[] candidate = ByteBuffer.allocate(name.length + suffix.length)
                    .put(name)
                    .put(suffix)
                    .array();
            if (HashSlots.slotOf(candidate) == slot) {
                return candidate;
            }
        }
    }

    /**
     * Appends one chunk to the temporary key. If the existing key is kept, only adds the chunk to the digest for the
     * final comparison.
     */
    String writeChunk(List<RdbValueElement> items) {
        if (keepsExistingKey) {
            items.forEach(digest);
            return "";
        }
        try {
            if (!hasStarted) {
                // Selects the key's database, and removes any temporary key left by an interrupted import.
                var _ = target.select(key).connection.call("UNLINK", temporaryKey);
                hasStarted = true;
                if (items.stream().anyMatch(RdbValueElement.Event.class::isInstance)) {
                    configureHistory();
                }
            }
        } catch (SynapClientException e) {
            return RedisImportTarget.refusalReason(e);
        }
        commands.clear();
        claims.clear();
        // Field TTLs are added last, so that they do not split the batched HSET.
        items.forEach(this::addCommandForElement);
        items.forEach(this::addFieldExpiry);
        String skipReason = commands.stream()
                .map(target::sizeLimitError)
                .filter(text -> !text.isEmpty())
                .findAny()
                .orElse("");
        for (int from = 0; from < commands.size() && skipReason.isEmpty(); from += PIPELINE_COMMANDS) {
            skipReason = execute(commands.subList(from, Math.min(commands.size(), from + PIPELINE_COMMANDS)));
        }
        return skipReason;
    }

    /** Gives the temporary room the {@code memory_bytes} of the room that it replaces, or else that of the source. */
    private void configureHistory() {
        long replaced = RoomMemoryBytes.read(node, key.name());
        long memoryBytes = replaced != 0 ? replaced : key.memoryBytes();
        hasLostMemoryBytes = memoryBytes != 0
                && RoomMemoryBytes.write(node, temporaryKey, memoryBytes).isEmpty();
    }

    private String execute(List<List<Object>> pipeline) {
        pipeline.forEach(node.connection::send);
        String skipReason = "";
        for (List<Object> command : pipeline) {
            try {
                Value reply = node.connection.receive();
                RdbValueElement.Pending claimed = claims.get(command);
                if (claimed != null
                        && reply.elements().isEmpty()
                        && ++withoutEventsCount <= PagedKeyReader.PENDING_MAX) {
                    withoutEvents
                            .computeIfAbsent(claimed.id(), _ -> new ArrayList<>())
                            .add(claimed);
                }
            } catch (SynapClientException e) {
                String refusal = RedisImportTarget.refusalReason(e);
                skipReason = skipReason.isEmpty() ? refusal : skipReason;
            }
        }
        return skipReason;
    }

    private void addCommandForElement(RdbValueElement item) {
        switch (item) {
            case RdbValueElement.Element element -> appendArguments("RPUSH", element.value());
            case RdbValueElement.Member member -> appendArguments("SADD", member.name());
            case RdbValueElement.Scored scored ->
                appendArguments("ZADD", Double.toString(scored.score()).replace("Infinity", "inf"), scored.name());
            case RdbValueElement.Field field -> appendArguments("HSET", field.name(), field.value());
            case RdbValueElement.Event event -> {
                addCommand("XADD", temporaryKey, event.id()).addAll(event.fields());
                hasStreamEntries = true;
            }
            case RdbValueElement.Counters part
            when hasStreamEntries ->
                addCommand(
                        "XSETID",
                        temporaryKey,
                        part.last(),
                        "ENTRIESADDED",
                        part.added(),
                        "MAXDELETEDID",
                        part.removed());
            // XSETID needs an existing stream, so a stream without entries is created with RESTORE.
            case RdbValueElement.Counters _ ->
                addCommand("RESTORE", temporaryKey, 0, DumpPayloadWriter.of(List.of(item)));
            case RdbValueElement.Group part ->
                addCommand("XGROUP", "CREATE", temporaryKey, part.name(), part.last(), "ENTRIESREAD", part.read());
            case RdbValueElement.Reader part ->
                addCommand("XGROUP", "CREATECONSUMER", temporaryKey, part.group(), part.name());
            // XCLAIM with FORCE and a minimum idle time of 0 creates the pending entry.
            case RdbValueElement.Pending part -> {
                List<Object> claim = addCommand("XCLAIM", temporaryKey, part.group(), part.reader(), 0, part.id());
                claim.addAll(List.of("FORCE", "JUSTID", "TIME", part.deliveredAt(), "RETRYCOUNT", part.deliveries()));
                claims.put(claim, part);
            }
            case RdbValueElement.Text _, RdbValueElement.Unsupported _ ->
                throw new IllegalStateException("not a piece of a collection");
        }
    }

    private void addFieldExpiry(RdbValueElement item) {
        if (item instanceof RdbValueElement.Field field && field.deadline() != 0) {
            addCommand("HPEXPIREAT", temporaryKey, field.deadline(), "FIELDS", 1, field.name());
        }
    }

    /** Appends the arguments to the last buffered command, or starts another command if that one is full. */
    private void appendArguments(String name, Object... words) {
        if (commands.isEmpty() || commands.getLast().size() > COMMAND_ARGUMENTS_MAX) {
            addCommand(name, temporaryKey);
        }
        commands.getLast().addAll(List.of(words));
    }

    private List<Object> addCommand(Object... words) {
        commands.add(new ArrayList<>(List.of(words)));
        return commands.getLast();
    }

    /** Sets the expiry time and renames the temporary key. If the existing key is kept, only compares the contents. */
    String complete() {
        if (keepsExistingKey) {
            node.connection.send(List.of("DUMP", key.name()));
            return RedisImportTarget.receiveAndCompare(node, digest) ? "" : RedisImportTarget.EXISTS;
        }
        return withoutEvents.isEmpty() ? rename() : completeWithPendingOfDeletedEvents();
    }

    private String completeWithPendingOfDeletedEvents() {
        if (withoutEventsCount > PagedKeyReader.PENDING_MAX) {
            return "it has more than " + PagedKeyReader.PENDING_MAX + " pending entries of deleted events";
        }
        LargeKeyImporter copy =
                new LargeKeyImporter(target, key, temporaryName(temporaryKey), /* keepsExistingKey= */ false);
        StreamPlaceholderCopy placeholders = new StreamPlaceholderCopy(withoutEvents, copy, target.chunkBytes());
        String skipReason;
        try {
            new PagedKeyReader(node.connection, temporaryKey, placeholders).read("stream");
            skipReason = placeholders.finish(node.connection, copy.temporaryKey);
        } catch (SynapClientException e) {
            skipReason = RedisImportTarget.refusalReason(e);
        }
        skipReason = skipReason.isEmpty() ? copy.rename() : skipReason;
        hasLostMemoryBytes = copy.hasLostMemoryBytes;
        copy.discard();
        return skipReason;
    }

    private String rename() {
        try {
            if (key.deadline() != 0) {
                var _ = node.connection.call("PEXPIREAT", temporaryKey, key.deadline());
            }
            Value renamed = node.connection.call(target.replaces() ? "RENAME" : "RENAMENX", temporaryKey, key.name());
            return renamed.equals(new Value.Whole(0)) ? RedisImportTarget.EXISTS : "";
        } catch (SynapClientException e) {
            // PEXPIREAT with a time in the past deletes the temporary key, so the rename fails. That counts as success.
            boolean hasExpired = key.deadline() != 0 && e.detail().equals("no such key");
            return hasExpired ? "" : RedisImportTarget.refusalReason(e);
        }
    }

    /** Deletes the temporary key, if it still exists. */
    void discard() {
        if (hasStarted) {
            var _ = node.connection.call("UNLINK", temporaryKey);
        }
    }

    boolean keepsExistingKey() {
        return keepsExistingKey;
    }

    /** Whether the server has refused the room's {@code memory_bytes}. */
    boolean hasLostMemoryBytes() {
        return hasLostMemoryBytes;
    }
}
