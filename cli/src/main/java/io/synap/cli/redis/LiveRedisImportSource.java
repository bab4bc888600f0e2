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
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the keys of a running Redis with SCAN and DUMP. The position from which an interrupted import resumes consists
 * of the node index, the database number and the SCAN cursor, separated by spaces. Confined to one run.
 */
final class LiveRedisImportSource implements RedisImportSource {

    private static final int PAGE_KEYS = 500;

    /**
     * The approximate total size of the keys in one DUMP pipeline. It is bounded because Redis buffers the replies in
     * memory.
     */
    private static final long PIPELINE_BYTES = 4 << 20;

    private static final int DATABASES_DEFAULT = 16;
    private static final Pattern RUN_ID = Pattern.compile("run_id:(\\w+)");
    private static final Pattern DATABASE = Pattern.compile("(?m)^db(\\d+):");

    /** A logical database to scan. {@code index} identifies its node, and {@code number} is the argument of SELECT. */
    private record Database(int index, Node node, long number) {}

    private final RedisNodeConnections nodes;
    private final List<Database> databases = new ArrayList<>();

    /**
     * Identifies the source in a checkpoint: the run IDs of the nodes and the selected database (-1 for all). An import
     * resumes only if it is unchanged.
     */
    private final StringBuilder identity = new StringBuilder();

    private long keyCount;

    /** Whether the source supports PEXPIRETIME. Redis before 7.0 only reports the remaining TTL. */
    private boolean supportsExpireTime;

    /** Lists the databases to scan, and counts their keys. If a database is given, only that one is read. */
    LiveRedisImportSource(RedisNodeConnections nodes, OptionalLong onlyDatabase) {
        this.nodes = nodes;
        int index = 0;
        for (Node node : nodes.all()) {
            // The run ID is part of the identity, because a restart invalidates SCAN cursors.
            Matcher runId = RUN_ID.matcher(
                    node.tryCall("INFO", "server").map(Value::text).orElse(""));
            identity.append(runId.find() ? runId.group(1) : UUID.randomUUID()).append(' ');
            for (long number : onlyDatabase.isPresent() ? List.of(onlyDatabase.getAsLong()) : databaseNumbers(node)) {
                node.select(number);
                keyCount += node.tryCall("DBSIZE").map(Value::integer).orElse(0L);
                databases.add(new Database(index, node, number));
            }
            index++;
        }
        identity.append(onlyDatabase.orElse(-1));
    }

    @Override
    public void reportOmissions(RedisImportCheckpoint results) {
        nodes.missingSlots().ifPresent(results::skipSlots);
    }

    /** Lists the non-empty databases with INFO. If INFO is refused, probes the default databases with SELECT. */
    private static List<Long> databaseNumbers(Node node) {
        return node.tryCall("INFO", "keyspace")
                .map(info -> DATABASE.matcher(info.text())
                        .results()
                        .map(match -> Long.parseLong(match.group(1)))
                        .toList())
                .orElseGet(() -> LongStream.range(0, DATABASES_DEFAULT)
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
                        "the Redis user may use neither INFO nor SELECT; end the URL with /0 to import database 0", e);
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

    /**
     * Returns an opaque reading of the source's write counters. Comparing two readings reveals writes during the
     * import.
     */
    @Override
    public String writes() {
        return WriteCounter.read(nodes);
    }

    @Override
    public long keyCount() {
        return keyCount;
    }

    @Override
    public void read(String position, RedisImporter importer) {
        String[] resumeParts = (position.isEmpty() ? "0 0 0" : position).split(" ", -1);
        if (position.isEmpty()) {
            readLibraries(importer);
        }
        for (Database each : databases) {
            // Skips the databases before the resume position. The database at that position continues at the saved
            // cursor.
            int comparedToResume = Integer.compare(each.index, Integer.parseInt(resumeParts[0]));
            comparedToResume = comparedToResume != 0
                    ? comparedToResume
                    : Long.compare(each.number, Long.parseLong(resumeParts[1]));
            if (comparedToResume >= 0) {
                scan(each, comparedToResume == 0 ? resumeParts[2] : "0", importer);
            }
        }
    }

    private void readLibraries(RedisImporter importer) {
        try {
            byte[] payload = bytes(nodes.first().connection.call("FUNCTION", "DUMP"));
            RdbDumpPayload.readLibraries(payload, STRING_BYTES_MAX).forEach(importer::importLibrary);
        } catch (RdbException e) {
            importer.note("functions are not imported: " + e.getMessage());
        } catch (SynapClientException e) {
            if (!RedisNodeConnections.isRefusal(e)) {
                throw e;
            }
            // Redis before 7.0 has no functions.
            if (!e.detail().startsWith("unknown command")) {
                importer.note("functions, if there are any, are not imported: " + e.detail());
            }
        }
    }

    private void scan(Database database, String startCursor, RedisImporter importer) {
        database.node.select(database.number);
        String cursor = startCursor;
        do {
            String position = database.index + " " + database.number + " " + cursor;
            // Lets the importer save a checkpoint at this position.
            importer.checkpointIfDue(() -> position);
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
                    importer);
        } while (!cursor.equals("0"));
    }

    /**
     * Imports one SCAN page. One pipeline fetches the expiry time and size of every key; the keys are then dumped in
     * pipelines of about {@link #PIPELINE_BYTES}.
     */
    private void readPage(Database database, List<byte[]> names, RedisImporter importer) {
        CliRespConnection redis = database.node.connection;
        if (!supportsExpireTime && !names.isEmpty()) {
            supportsExpireTime =
                    database.node.tryCall("PEXPIRETIME", names.getFirst()).isPresent();
        }
        for (byte[] name : names) {
            redis.send(List.of(supportsExpireTime ? "PEXPIRETIME" : "PTTL", name));
            redis.send(List.of("MEMORY", "USAGE", name));
        }
        List<List<ImportedKey>> pipelines = new ArrayList<>();
        long pipelineBytes = PIPELINE_BYTES;
        for (byte[] name : names) {
            ImportedKey key = receiveExpiry(database, name, importer);
            // If MEMORY USAGE gives no size, the assumed size allows 16 such keys per pipeline.
            long size = RedisNodeConnections.unlessRefused(redis::receive)
                    .filter(value -> !value.isNull())
                    .map(Value::integer)
                    .orElse(PIPELINE_BYTES / 16);
            if (pipelineBytes + size > PIPELINE_BYTES || pipelines.isEmpty()) {
                pipelines.add(new ArrayList<>());
                pipelineBytes = 0;
            }
            if (key != null) {
                pipelines.getLast().add(key);
                pipelineBytes += size;
            }
        }
        for (List<ImportedKey> pipeline : pipelines) {
            pipeline.forEach(key -> redis.send(List.of("DUMP", key.name())));
            pipeline.forEach(key -> importer.importKey(key, items -> receiveValue(redis, items)));
        }
    }

    /**
     * Receives the reply with a key's expiry time. If Redis refuses the command, reports the key as skipped and returns
     * null.
     */
    private @Nullable ImportedKey receiveExpiry(Database database, byte[] name, RedisImporter importer) {
        try {
            long time = database.node.connection.receive().integer();
            long deadline = supportsExpireTime || time < 0 ? time : System.currentTimeMillis() + time;
            // Redis returns -1 for no TTL, which becomes 0. It returns -2 for a deleted key, which becomes 1: a time in
            // the past, so that the key counts as expired.
            return new ImportedKey(database.number, name, deadline == -1 ? 0 : Math.max(1, deadline));
        } catch (SynapClientException e) {
            RdbValueElement refusal = refusal(e);
            importer.importKey(new ImportedKey(database.number, name, 0), items -> items.accept(refusal));
            return null;
        }
    }

    /** Emits the items of a reply to DUMP; none if the key does not exist. */
    static void receiveValue(CliRespConnection server, Consumer<RdbValueElement> items) {
        try {
            var _ = server.receiveBulk((in, length) -> RdbDumpPayload.readValue(in, length, STRING_BYTES_MAX, items));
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

    /**
     * Returns the raw bytes of a reply. The connection decodes replies as ISO 8859-1, which maps each byte to one
     * character.
     */
    static byte[] bytes(Value reply) {
        return reply.text().getBytes(StandardCharsets.ISO_8859_1);
    }

    @Override
    public void close() {
        nodes.close();
    }
}
