package io.synap.cli.redis;

import io.synap.cli.redis.RedisNodeConnections.Node;
import io.synap.cli.resp.CliRespConnection;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Value;
import io.synap.protocol.rdb.RdbDumpPayload;
import io.synap.protocol.rdb.RdbException;
import io.synap.protocol.rdb.RdbValueElement;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** A running Redis, read with SCAN and DUMP. A position is a node, a database and a cursor. Confined to one run. */
final class LiveRedisImportSource implements RedisImportSource {

    private static final int PAGE_KEYS = 500;

    /** Keys of about this size are asked for together, since Redis keeps the replies in its memory. */
    private static final long GROUP_BYTES = 4 << 20;

    private static final int USUAL_DATABASES = 16;
    private static final Pattern RUN_ID = Pattern.compile("run_id:(\\w+)");
    private static final Pattern DATABASE = Pattern.compile("(?m)^db(\\d+):");

    private record Database(int index, Node node, long number) {}

    private final RedisNodeConnections nodes;
    private final List<Database> databases = new ArrayList<>();
    private final StringBuilder identity = new StringBuilder();
    private long keyCount;

    /** Redis before 7.0 tells only the remaining time. */
    private boolean tellsDeadlines;

    /** @param only the database to read; all if it is empty */
    LiveRedisImportSource(RedisNodeConnections nodes, OptionalLong only) {
        this.nodes = nodes;
        int index = 0;
        for (Node node : nodes.all()) {
            // Cursors mean something else after a restart.
            Matcher run =
                    RUN_ID.matcher(node.ask("INFO", "server").map(Value::text).orElse(""));
            identity.append(run.find() ? run.group(1) : UUID.randomUUID()).append(' ');
            for (long number : only.isPresent() ? List.of(only.getAsLong()) : numbers(node)) {
                node.select(number);
                keyCount += node.ask("DBSIZE").map(Value::integer).orElse(0L);
                databases.add(new Database(index, node, number));
            }
            index++;
        }
        identity.append(only.orElse(-1));
    }

    @Override
    public Optional<String> missingSlots() {
        return nodes.missingSlots();
    }

    private static List<Long> numbers(Node node) {
        return node.ask("INFO", "keyspace")
                .map(info -> DATABASE.matcher(info.text())
                        .results()
                        .map(found -> Long.parseLong(found.group(1)))
                        .toList())
                .orElseGet(() -> LongStream.range(0, USUAL_DATABASES)
                        .takeWhile(number -> hasDatabase(node, number))
                        .boxed()
                        .toList());
    }

    private static boolean hasDatabase(Node node, long number) {
        try {
            node.select(number);
            return true;
        } catch (SynapClientException e) {
            if (e.code().equals("NOPERM")) {
                throw new IllegalArgumentException(
                        "the user of Redis may use neither INFO nor SELECT; end the URL with /0 to import database 0",
                        e);
            }
            if (!RedisNodeConnections.isRefusal(e)) {
                throw e;
            }
            return false;
        }
    }

    @Override
    public String identity() {
        return identity.toString();
    }

    @Override
    public String writes() {
        return WriteCounter.read(nodes);
    }

    @Override
    public long keyCount() {
        return keyCount;
    }

    @Override
    public void read(String position, RedisImporter into) {
        String[] start = (position.isEmpty() ? "0 0 0" : position).split(" ", -1);
        if (position.isEmpty()) {
            readLibraries(into);
        }
        for (Database each : databases) {
            int order = Integer.compare(each.index, Integer.parseInt(start[0]));
            order = order != 0 ? order : Long.compare(each.number, Long.parseLong(start[1]));
            if (order >= 0) {
                scan(each, order == 0 ? start[2] : "0", into);
            }
        }
    }

    private void readLibraries(RedisImporter into) {
        try {
            byte[] payload = bytes(nodes.first().connection.call("FUNCTION", "DUMP"));
            RdbDumpPayload.readLibraries(payload, STRING_BYTES_MAX).forEach(into::library);
        } catch (RdbException e) {
            into.note("functions are not imported: " + e.getMessage());
        } catch (SynapClientException e) {
            if (!RedisNodeConnections.isRefusal(e)) {
                throw e;
            }
            // Redis before 7.0 has no functions.
            if (!e.detail().startsWith("unknown command")) {
                into.note("functions, if there are any, are not imported: " + e.detail());
            }
        }
    }

    private void scan(Database database, String first, RedisImporter into) {
        database.node.select(database.number);
        String cursor = first;
        do {
            String position = database.index + " " + database.number + " " + cursor;
            into.reached(() -> position);
            List<Value> page = database.node
                    .connection
                    .call("SCAN", cursor, "COUNT", PAGE_KEYS)
                    .elements();
            cursor = page.get(0).text();
            readPage(
                    database,
                    page.get(1).elements().stream()
                            .map(LiveRedisImportSource::bytes)
                            .toList(),
                    into);
        } while (!cursor.equals("0"));
    }

    private void readPage(Database database, List<byte[]> names, RedisImporter into) {
        CliRespConnection redis = database.node.connection;
        if (!tellsDeadlines && !names.isEmpty()) {
            tellsDeadlines = database.node.ask("PEXPIRETIME", names.getFirst()).isPresent();
        }
        for (byte[] name : names) {
            redis.send(List.of(tellsDeadlines ? "PEXPIRETIME" : "PTTL", name));
            redis.send(List.of("MEMORY", "USAGE", name));
        }
        List<List<ImportedKey>> groups = new ArrayList<>();
        long bytes = GROUP_BYTES;
        for (byte[] name : names) {
            ImportedKey key = key(database, name, into);
            long size = RedisNodeConnections.unlessRefused(redis::receive)
                    .filter(value -> !value.isNull())
                    .map(Value::integer)
                    .orElse(GROUP_BYTES / 16);
            if (bytes + size > GROUP_BYTES || groups.isEmpty()) {
                groups.add(new ArrayList<>());
                bytes = 0;
            }
            if (key != null) {
                groups.getLast().add(key);
                bytes += size;
            }
        }
        for (List<ImportedKey> group : groups) {
            group.forEach(key -> redis.send(List.of("DUMP", key.name())));
            group.forEach(key -> into.key(key, items -> receiveValue(redis, items)));
        }
    }

    /** Receives the deadline of a key; null if Redis refuses that. */
    private @Nullable ImportedKey key(Database database, byte[] name, RedisImporter into) {
        try {
            long time = database.node.connection.receive().integer();
            long deadline = tellsDeadlines || time < 0 ? time : System.currentTimeMillis() + time;
            // -1 stands for no deadline, and -2 for a key that is gone.
            return new ImportedKey(database.number, name, deadline == -1 ? 0 : Math.max(1, deadline));
        } catch (SynapClientException e) {
            RdbValueElement refusal = refusal(e);
            into.key(new ImportedKey(database.number, name, 0), items -> items.accept(refusal));
            return null;
        }
    }

    /** Emits the items of a reply to DUMP; none if the key does not exist. */
    static void receiveValue(CliRespConnection server, Consumer<RdbValueElement> items) {
        try {
            var _ = server.receive((in, length) -> RdbDumpPayload.readValue(in, length, STRING_BYTES_MAX, items));
        } catch (RdbException e) {
            items.accept(new RdbValueElement.Unsupported(String.valueOf(e.getMessage())));
        } catch (SynapClientException e) {
            items.accept(refusal(e));
        }
    }

    private static RdbValueElement refusal(SynapClientException failure) {
        if (!RedisNodeConnections.isRefusal(failure)) {
            throw failure;
        }
        // The rest of the message about an unknown command repeats the key.
        return new RdbValueElement.Unsupported(
                "Redis refuses it: " + failure.detail().replaceFirst(", with args.*", ""));
    }

    static byte[] bytes(Value reply) {
        return reply.text().getBytes(StandardCharsets.ISO_8859_1);
    }

    @Override
    public void close() {
        nodes.close();
    }
}
