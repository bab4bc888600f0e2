package io.synap.server.data.script;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.cluster.sharding.GlobalStateSync;
import io.synap.server.core.node.SystemRecordService;
import io.synap.server.core.topology.RequestEffects;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the Redis function libraries in system records, the node's internal versioned key-value entries
 * ({@link SystemRecordService}). Thread-safe.
 *
 * <p>All libraries are encoded as one value, which is split into record-sized chunks. There are two slots for the
 * chunks, and a head record names the active one. A change writes the inactive slot and then replaces the head, which
 * makes it atomic.
 */
public final class FunctionLibraryStore {
    public static final int BYTES_MAX = 2 << 20;

    static final String TOO_LARGE = "all libraries together can have " + BYTES_MAX + " bytes";

    private static final Logger LOG = LoggerFactory.getLogger(FunctionLibraryStore.class);

    private static final String HEAD_RECORD_NAME = "functions";

    /** The memory of queued changes above which further changes are refused. */
    private static final long PENDING_BYTES_MAX = 16L << 20;

    private static final int CHANGE_OVERHEAD_BYTES = 1024;

    private final SystemRecordService records;
    /** Counts the changes of the system records, to invalidate the cached {@link #state}. */
    private final AtomicLong changeCount = new AtomicLong();

    private final AtomicLong pendingBytes = new AtomicLong();
    private volatile State state = new State(-1, Map.of(), Map.of());

    /** The tail of the chain that serializes client changes, which may be forwarded to another shard group. */
    private CompletionStage<?> lastChange = CompletableFuture.completedFuture(0L);

    /** The tail of the chain that serializes writes to this shard group's records. */
    private CompletionStage<?> lastLocalChange = lastChange;

    private volatile @Nullable FunctionLibrarySync sync;

    /** A function with its library. */
    public record ResolvedFunction(FunctionLibrary library, FunctionLibrary.Function function) {}

    private record State(
            long changeCount, Map<String, FunctionLibrary> libraries, Map<String, ResolvedFunction> functions) {}

    /** The head record. Its value is two bytes: the active slot (0 or 1) and the number of chunks. */
    private record Head(long version, int slot, int chunkCount) {
        String chunkName(int index) {
            return HEAD_RECORD_NAME + "/" + slot + "/" + index;
        }
    }

    public FunctionLibraryStore(SystemRecordService records) {
        this.records = records;
        records.onChange(name -> {
            if (name.startsWith(HEAD_RECORD_NAME)) {
                changeCount.incrementAndGet();
            }
        });
    }

    /** Returns all libraries, keyed and sorted by name. */
    public Map<String, FunctionLibrary> all() {
        return refreshedState().libraries();
    }

    /** Finds a function by its case-insensitive name; null if there is none. */
    public @Nullable ResolvedFunction find(String function) {
        return refreshedState().functions().get(function.toLowerCase(Locale.ROOT));
    }

    private State refreshedState() {
        State cached = state;
        long currentChangeCount = changeCount.get();
        if (cached.changeCount() != currentChangeCount) {
            Map<String, FunctionLibrary> libraries = readLibraries();
            cached = new State(currentChangeCount, libraries, indexFunctions(libraries));
            state = cached;
        }
        return cached;
    }

    private static Map<String, ResolvedFunction> indexFunctions(Map<String, FunctionLibrary> libraries) {
        Map<String, ResolvedFunction> byName = new HashMap<>();
        for (FunctionLibrary library : libraries.values()) {
            for (FunctionLibrary.Function function : library.functions()) {
                if (byName.put(function.name().toLowerCase(Locale.ROOT), new ResolvedFunction(library, function))
                        != null) {
                    throw LuaScript.error("Function " + function.name() + " already exists");
                }
            }
        }
        return byName;
    }

    /**
     * Applies a change after all earlier ones. The result completes when the change is durable, or fails with the
     * change's exception.
     *
     * @param bytes the memory that the change holds while it is queued
     */
    public synchronized CompletionStage<?> enqueueChange(
            RequestEffects effects, long bytes, Consumer<Map<String, FunctionLibrary>> change) {
        if (pendingBytes.get() > PENDING_BYTES_MAX) {
            throw new SynapException(ErrorCode.OVERLOADED);
        }
        pendingBytes.addAndGet(bytes + CHANGE_OVERHEAD_BYTES);
        // Ignore a failure of the previous change, which was reported to its own caller.
        lastChange = lastChange
                .handle((_, _) -> change)
                .thenCompose(queued -> applyLocallyOrShared(effects, queued))
                .whenComplete((_, _) -> pendingBytes.addAndGet(-bytes - CHANGE_OVERHEAD_BYTES));
        return lastChange;
    }

    /** Keeps the libraries the same in all shard groups. */
    public void enableShardGroupSync(GlobalStateSync globalState) {
        sync = FunctionLibrarySync.connect(this, globalState);
    }

    /** Whether a change also reaches other shard groups. */
    public boolean isShared() {
        FunctionLibrarySync currentSync = sync;
        return currentSync != null && currentSync.isActive();
    }

    private CompletionStage<?> applyLocallyOrShared(
            RequestEffects effects, Consumer<Map<String, FunctionLibrary>> change) {
        return isShared() ? Objects.requireNonNull(sync).applyClusterWide(effects, change) : enqueueLocalChange(change);
    }

    /** Applies a change to the records of this group, after all earlier ones. */
    synchronized CompletionStage<?> enqueueLocalChange(Consumer<Map<String, FunctionLibrary>> change) {
        lastLocalChange = lastLocalChange.handle((_, _) -> change).thenCompose(this::writeChangedLibraries);
        return lastLocalChange;
    }

    /**
     * Writes the changed libraries to the inactive slot, switches the head by compare-and-set, and removes the old
     * chunks.
     */
    private CompletionStage<Long> writeChangedLibraries(Consumer<Map<String, FunctionLibrary>> change) {
        Head oldHead = readHead();
        Map<String, FunctionLibrary> libraries = readLibraries();
        change.accept(libraries);
        byte[] encoded = validateAndEncode(libraries);
        Head nextHead =
                new Head(0, 1 - oldHead.slot(), Math.ceilDiv(encoded.length, SystemRecordService.VALUE_BYTES_MAX));
        CompletionStage<Long> writesCompleted = CompletableFuture.completedFuture(0L);
        for (int i = 0; i < nextHead.chunkCount(); i++) {
            int from = i * SystemRecordService.VALUE_BYTES_MAX;
            Bytes chunk = Bytes.of(Arrays.copyOfRange(
                    encoded, from, Math.min(encoded.length, from + SystemRecordService.VALUE_BYTES_MAX)));
            writesCompleted = writesCompleted.thenCombine(
                    records.put(nextHead.chunkName(i), chunk, SystemRecordService.ANY_VERSION), Long::max);
        }
        Bytes head = Bytes.of(new byte[] {(byte) nextHead.slot(), (byte) nextHead.chunkCount()});
        writesCompleted = writesCompleted.thenCompose(_ -> records.put(HEAD_RECORD_NAME, head, oldHead.version()));
        for (int i = 0; i < oldHead.chunkCount(); i++) {
            String name = oldHead.chunkName(i);
            writesCompleted = writesCompleted.thenCompose(_ -> removeOldChunk(name));
        }
        return writesCompleted;
    }

    /** Never fails, because the change is already committed. No head refers to a chunk that remains. */
    private CompletionStage<Long> removeOldChunk(String name) {
        return CompletableFuture.completedStage(name)
                .thenCompose(chunk -> records.remove(chunk, SystemRecordService.ANY_VERSION))
                .exceptionally(failure -> {
                    LOG.warn("the unused record {} was not removed: {}", name, failure.getMessage());
                    return 0L;
                });
    }

    /** Encodes the libraries. Throws if they are too large or two functions have the same name. */
    static byte[] validateAndEncode(Map<String, FunctionLibrary> libraries) {
        var _ = indexFunctions(libraries);
        byte[] encoded = encode(libraries.values());
        checkSize(encoded.length);
        return encoded;
    }

    static void checkSize(long bytes) {
        if (bytes > BYTES_MAX) {
            throw new SynapException(ErrorCode.LIMIT_REACHED, TOO_LARGE);
        }
    }

    private Head readHead() {
        var record = records.get(HEAD_RECORD_NAME);
        return record == null
                ? new Head(/* version= */ 0, /* slot= */ 0, /* chunkCount= */ 0)
                : new Head(
                        record.version(),
                        record.value().toArray()[0],
                        record.value().toArray()[1]);
    }

    /** Reads all chunks, and retries if the head has changed in the meantime. */
    private Map<String, FunctionLibrary> readLibraries() {
        while (true) {
            Head head = readHead();
            ByteArrayOutputStream encoded = new ByteArrayOutputStream();
            int chunksFound = 0;
            for (int i = 0; i < head.chunkCount(); i++) {
                var chunk = records.get(head.chunkName(i));
                if (chunk != null) {
                    encoded.writeBytes(chunk.value().toArray());
                    chunksFound++;
                }
            }
            if (head.equals(readHead())) {
                if (chunksFound < head.chunkCount()) {
                    // Chunks are missing although the head is unchanged, which happens while a replica loads a
                    // snapshot.
                    throw new SynapException(ErrorCode.STARTING);
                }
                return decode(ByteBuffer.wrap(encoded.toByteArray()));
            }
        }
    }

    /**
     * Encodes each library as its name, code and function count, followed by each function's name, description and
     * flags. Strings have a length prefix, which is -1 for null.
     */
    private static byte[] encode(Collection<FunctionLibrary> libraries) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (FunctionLibrary library : libraries) {
            writeText(out, library.name());
            writeText(out, new String(library.script().code(), StandardCharsets.ISO_8859_1));
            writeInt(out, library.functions().size());
            for (FunctionLibrary.Function function : library.functions()) {
                writeText(out, function.name());
                writeText(out, function.description());
                writeText(out, function.flags().stream().map(ScriptFlag::text).collect(Collectors.joining(",")));
            }
        }
        return out.toByteArray();
    }

    private static void writeInt(ByteArrayOutputStream out, int number) {
        out.writeBytes(ByteBuffer.allocate(Integer.BYTES).putInt(number).array());
    }

    private static void writeText(ByteArrayOutputStream out, @Nullable String text) {
        writeInt(out, text == null ? -1 : text.length());
        out.writeBytes(Objects.requireNonNullElse(text, "").getBytes(StandardCharsets.ISO_8859_1));
    }

    static Map<String, FunctionLibrary> decode(ByteBuffer in) {
        Map<String, FunctionLibrary> libraries = new TreeMap<>();
        while (in.hasRemaining()) {
            String name = readText(in, in.getInt());
            LuaScript script = LuaScript.ofLibrary(readText(in, in.getInt()).getBytes(StandardCharsets.ISO_8859_1));
            List<FunctionLibrary.Function> functions = new ArrayList<>();
            for (int remaining = in.getInt(); remaining > 0; remaining--) {
                String function = readText(in, in.getInt());
                int length = in.getInt();
                String description = length < 0 ? null : readText(in, length);
                Set<ScriptFlag> flags = EnumSet.noneOf(ScriptFlag.class);
                Arrays.stream(readText(in, in.getInt()).split(","))
                        .forEach(flag -> ScriptFlag.named(flag).ifPresent(flags::add));
                functions.add(new FunctionLibrary.Function(function, description, flags));
            }
            libraries.put(name, new FunctionLibrary(name, script, functions));
        }
        return libraries;
    }

    private static String readText(ByteBuffer in, int length) {
        byte[] bytes = new byte[length];
        in.get(bytes);
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }
}
