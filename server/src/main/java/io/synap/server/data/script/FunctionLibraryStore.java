package io.synap.server.data.script;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.server.cluster.sharding.GlobalStateSync;
import io.synap.server.core.node.SystemRecordService;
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

/**
 * The function libraries, stored in the node's {@link SystemRecordService}. Thread-safe.
 *
 * <p>All libraries are one value, in parts of the size of a record. A change writes the parts under the other of two names and then
 * replaces the head, so that it is atomic.
 */
public final class FunctionLibraryStore {
    public static final int BYTES_MAX = 2 << 20;

    static final String TOO_LARGE = "all libraries together can have " + BYTES_MAX + " bytes";

    private static final String HEAD = "functions";
    private static final long PENDING_BYTES_MAX = 16L << 20;
    private static final int CHANGE_BYTES = 1024;

    private final SystemRecordService records;
    private final AtomicLong changes = new AtomicLong();
    private final AtomicLong pendingBytes = new AtomicLong();
    private volatile State state = new State(-1, Map.of(), Map.of());
    private CompletionStage<?> last = CompletableFuture.completedFuture(0L);
    private CompletionStage<?> lastStored = last;

    private volatile @Nullable FunctionLibrarySync sync;

    /** A function with its library. */
    public record Found(FunctionLibrary library, FunctionLibrary.Function function) {}

    private record State(long changes, Map<String, FunctionLibrary> libraries, Map<String, Found> functions) {}

    private record Head(long version, int side, int parts) {
        String part(int index) {
            return HEAD + "/" + side + "/" + index;
        }
    }

    public FunctionLibraryStore(SystemRecordService records) {
        this.records = records;
        records.onChange(name -> {
            if (name.startsWith(HEAD)) {
                changes.incrementAndGet();
            }
        });
    }

    /** By name, in the order of the names. */
    public Map<String, FunctionLibrary> all() {
        return state().libraries();
    }

    /** The case of a function's name does not matter. */
    public @Nullable Found find(String function) {
        return state().functions().get(function.toLowerCase(Locale.ROOT));
    }

    private State state() {
        State known = state;
        long seen = changes.get();
        if (known.changes() != seen) {
            Map<String, FunctionLibrary> libraries = read();
            known = new State(seen, libraries, functions(libraries));
            state = known;
        }
        return known;
    }

    private static Map<String, Found> functions(Map<String, FunctionLibrary> libraries) {
        Map<String, Found> all = new HashMap<>();
        for (FunctionLibrary library : libraries.values()) {
            for (FunctionLibrary.Function function : library.functions()) {
                if (all.put(function.name().toLowerCase(Locale.ROOT), new Found(library, function)) != null) {
                    throw LuaScript.error("Function " + function.name() + " already exists");
                }
            }
        }
        return all;
    }

    /**
     * Applies a change after all earlier ones. The result completes when it is durable, or fails with what the change has thrown.
     *
     * @param bytes the memory that the change holds while it waits
     */
    public synchronized CompletionStage<?> change(long bytes, Consumer<Map<String, FunctionLibrary>> change) {
        if (pendingBytes.get() > PENDING_BYTES_MAX) {
            throw new SynapException(ErrorCode.OVERLOADED);
        }
        pendingBytes.addAndGet(bytes + CHANGE_BYTES);
        // The failure of the earlier change has gone to its own caller.
        last = last.handle((_, _) -> change)
                .thenCompose(this::route)
                .whenComplete((_, _) -> pendingBytes.addAndGet(-bytes - CHANGE_BYTES));
        return last;
    }

    /** Keeps the libraries the same in all shard groups. */
    public void connect(GlobalStateSync groups) {
        sync = FunctionLibrarySync.connect(this, groups);
    }

    /** Whether a change also reaches other shard groups. */
    public boolean isShared() {
        FunctionLibrarySync groups = sync;
        return groups != null && groups.isActive();
    }

    private CompletionStage<?> route(Consumer<Map<String, FunctionLibrary>> change) {
        return isShared() ? Objects.requireNonNull(sync).change(change) : store(change);
    }

    /** Applies a change to the records of this group, after all earlier ones. */
    synchronized CompletionStage<?> store(Consumer<Map<String, FunctionLibrary>> change) {
        lastStored = lastStored.handle((_, _) -> change).thenCompose(this::apply);
        return lastStored;
    }

    private CompletionStage<Long> apply(Consumer<Map<String, FunctionLibrary>> change) {
        Head old = head();
        Map<String, FunctionLibrary> libraries = read();
        change.accept(libraries);
        byte[] all = checked(libraries);
        Head next = new Head(0, 1 - old.side(), Math.ceilDiv(all.length, SystemRecordService.VALUE_BYTES_MAX));
        CompletionStage<Long> done = CompletableFuture.completedFuture(0L);
        for (int i = 0; i < next.parts(); i++) {
            int from = i * SystemRecordService.VALUE_BYTES_MAX;
            Bytes part = Bytes.of(
                    Arrays.copyOfRange(all, from, Math.min(all.length, from + SystemRecordService.VALUE_BYTES_MAX)));
            done = done.thenCombine(records.put(next.part(i), part, SystemRecordService.ANY_VERSION), Long::max);
        }
        Bytes head = Bytes.of(new byte[] {(byte) next.side(), (byte) next.parts()});
        done = done.thenCompose(_ -> records.put(HEAD, head, old.version()));
        for (int i = 0; i < old.parts(); i++) {
            String name = old.part(i);
            done = done.thenCompose(_ -> records.remove(name, SystemRecordService.ANY_VERSION));
        }
        return done;
    }

    /** Encodes libraries, unless they are too large or two functions have the same name. */
    static byte[] checked(Map<String, FunctionLibrary> libraries) {
        var _ = functions(libraries);
        byte[] all = encode(libraries.values());
        checkSize(all.length);
        return all;
    }

    static void checkSize(long bytes) {
        if (bytes > BYTES_MAX) {
            throw new SynapException(ErrorCode.LIMIT_REACHED, TOO_LARGE);
        }
    }

    private Head head() {
        var record = records.get(HEAD);
        return record == null
                ? new Head(0, 0, 0)
                : new Head(
                        record.version(),
                        record.value().toArray()[0],
                        record.value().toArray()[1]);
    }

    private Map<String, FunctionLibrary> read() {
        while (true) {
            Head head = head();
            ByteArrayOutputStream all = new ByteArrayOutputStream();
            int found = 0;
            for (int i = 0; i < head.parts(); i++) {
                var part = records.get(head.part(i));
                if (part != null) {
                    all.writeBytes(part.value().toArray());
                    found++;
                }
            }
            if (head.equals(head())) {
                if (found < head.parts()) {
                    // A replica is loading a snapshot.
                    throw new SynapException(ErrorCode.STARTING);
                }
                return decode(ByteBuffer.wrap(all.toByteArray()));
            }
        }
    }

    private static byte[] encode(Collection<FunctionLibrary> libraries) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (FunctionLibrary library : libraries) {
            put(out, library.name());
            put(out, new String(library.script().code(), StandardCharsets.ISO_8859_1));
            put(out, library.functions().size());
            for (FunctionLibrary.Function function : library.functions()) {
                put(out, function.name());
                put(out, function.description());
                put(out, function.flags().stream().map(ScriptFlag::text).collect(Collectors.joining(",")));
            }
        }
        return out.toByteArray();
    }

    private static void put(ByteArrayOutputStream out, int number) {
        out.writeBytes(ByteBuffer.allocate(Integer.BYTES).putInt(number).array());
    }

    private static void put(ByteArrayOutputStream out, @Nullable String text) {
        put(out, text == null ? -1 : text.length());
        out.writeBytes(Objects.requireNonNullElse(text, "").getBytes(StandardCharsets.ISO_8859_1));
    }

    static Map<String, FunctionLibrary> decode(ByteBuffer in) {
        Map<String, FunctionLibrary> libraries = new TreeMap<>();
        while (in.hasRemaining()) {
            String name = text(in, in.getInt());
            LuaScript script = LuaScript.ofLibrary(text(in, in.getInt()).getBytes(StandardCharsets.ISO_8859_1));
            List<FunctionLibrary.Function> functions = new ArrayList<>();
            for (int left = in.getInt(); left > 0; left--) {
                String function = text(in, in.getInt());
                int length = in.getInt();
                String description = length < 0 ? null : text(in, length);
                Set<ScriptFlag> flags = EnumSet.noneOf(ScriptFlag.class);
                Arrays.stream(text(in, in.getInt()).split(","))
                        .forEach(flag -> ScriptFlag.named(flag).ifPresent(flags::add));
                functions.add(new FunctionLibrary.Function(function, description, flags));
            }
            libraries.put(name, new FunctionLibrary(name, script, functions));
        }
        return libraries;
    }

    private static String text(ByteBuffer in, int length) {
        byte[] bytes = new byte[length];
        in.get(bytes);
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }
}
