package io.synap.cli.redis;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.command.ImportEvictionNotes;
import io.synap.cli.output.CliOutput;
import io.synap.cli.output.CliResultBuilder;
import io.synap.client.wire.Value;
import io.synap.protocol.file.DurableRename;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The position of an import, and its results so far. It is stored as JSON. Confined to one run. */
final class RedisImportCheckpoint {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int REASONS_MAX = 50;
    private static final int FILE_BYTES_MAX = 16 << 20;

    /** @param example the first key with this reason */
    record Skipped(long count, String example) {}

    /** Identifies the source, target and options. An import resumes only if they are unchanged. */
    public String identity = "";

    public String position = "";

    /** The Redis database number of {@link #lastKey}. */
    public long lastDatabase;

    /** The last key that was imported. If the server does not have it, the server has lost its data or is another one. */
    public byte[] lastKey = {};

    public long read;
    public long imported;
    public long expired;
    public long libraries;

    /** The {@link WriteCounter} of a running source at the start. */
    public String writes = "";

    /** The number of keys that Synap has evicted since the first attempt began. */
    public long evicted;

    /** The last reading of {@link RedisImportTarget#evictedKeyCount}; negative if there is none. */
    public long evictionCounter = -1;

    /** The skipped items, grouped by reason. */
    public Map<String, Skipped> skipped = new LinkedHashMap<>();

    private boolean isEvictionUnknown;

    void skip(String reason, Object item) {
        skipped.merge(
                skipped.size() < REASONS_MAX || skipped.containsKey(reason) ? reason : "other reasons",
                new Skipped(1, item.toString()),
                (first, _) -> new Skipped(first.count + 1, first.example));
    }

    /**
     * Records unreachable hash slots as one skipped item, because their key count is unknown. See
     * {@link RedisNodeConnections#missingSlots}.
     */
    void skipSlots(String reason) {
        skip(reason, "all keys of these slots");
    }

    /** Adds the evictions since the previous call. No replies may be outstanding. */
    void countEvictions(RedisImportTarget target) {
        long counter = target.evictedKeyCount().orElse(-1);
        if (counter >= 0 && evictionCounter >= 0) {
            // A lower counter has begun again at a restart.
            evicted += counter >= evictionCounter ? counter - evictionCounter : counter;
        }
        evictionCounter = counter;
        isEvictionUnknown = counter < 0;
    }

    /** Adds the results of another part of the import. */
    void add(RedisImportCheckpoint other) {
        imported += other.imported;
        expired += other.expired;
        libraries = Math.max(libraries, other.libraries);
        other.skipped.forEach((reason, more) ->
                skipped.merge(reason, more, (first, _) -> new Skipped(first.count + more.count, first.example)));
    }

    /** Prints the results and the skipped items, and returns the exit code. */
    int print(CliResultBuilder results, CliOutput output) {
        List<Value> reasons = skipped.entrySet().stream()
                .map(each -> new CliResultBuilder()
                        .number("skipped", each.getValue().count())
                        .text("example", each.getValue().example())
                        .text("reason", each.getKey())
                        .build())
                .toList();
        if (evicted > 0) {
            output.note(ImportEvictionNotes.evicted(evicted));
            results.number("evicted", evicted);
        } else if (isEvictionUnknown) {
            output.note(ImportEvictionNotes.UNKNOWN);
        }
        CliResultBuilder summary = results.number(
                "skipped", skipped.values().stream().mapToLong(Skipped::count).sum());
        output.result((output.isJson() ? summary.value("reasons", new Value.Sequence(reasons)) : summary).build());
        if (!output.isJson() && !skipped.isEmpty()) {
            output.rows(List.of("skipped", "example", "reason"), reasons);
        }
        return skipped.isEmpty() && evicted == 0 ? ExitCodes.OK : ExitCodes.NEGATIVE;
    }

    static Optional<RedisImportCheckpoint> load(Path file) throws IOException {
        if (!Files.exists(file)) {
            return Optional.empty();
        }
        String errorMessage = "'" + file + "' is not the state of an import; name another file with --state";
        try {
            RedisImportCheckpoint state = Files.size(file) > FILE_BYTES_MAX
                    ? null
                    : JSON.readValue(Files.readAllBytes(file), RedisImportCheckpoint.class);
            if (state == null || state.identity.isEmpty()) {
                throw new IllegalArgumentException(errorMessage);
            }
            return Optional.of(state);
        } catch (JacksonException e) {
            throw new IllegalArgumentException(errorMessage, e);
        }
    }

    void save(Path file) {
        Path tempFile = file.resolveSibling(file.getFileName() + ".tmp");
        try {
            Files.write(tempFile, JSON.writeValueAsBytes(this));
            // Unlike the open option SYNC, this also flushes the drive's cache on macOS.
            try (FileChannel channel = FileChannel.open(tempFile, StandardOpenOption.WRITE)) {
                channel.force(true);
            }
            DurableRename.replace(tempFile, file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
