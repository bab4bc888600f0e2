package io.synap.server.data.script;

import io.synap.protocol.memory.RawMemory;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The scripts that clients can call by digest. A full cache evicts the oldest scripts, those from EVAL before those
 * from SCRIPT LOAD. Thread-safe.
 */
public final class ScriptCache {
    public static final int DIGEST_BYTES = 40;

    static final int SCRIPTS_MAX = 10_000;
    private static final long BYTES_MAX = 8L << 20;

    private final LinkedHashMap<String, LuaScript> evaluated = new LinkedHashMap<>();
    private final LinkedHashMap<String, LuaScript> loaded = new LinkedHashMap<>();
    private long bytes;

    /**
     * A direct-mapped front cache, which finds recently used scripts without locking, allocating or computing SHA-1.
     * Confined to one thread.
     */
    public final class Recent {
        private static final int SLOTS = 256;

        private final @Nullable LuaScript[] byCode = new LuaScript[SLOTS];
        private final @Nullable LuaScript[] byDigest = new LuaScript[SLOTS];
        private final byte[][] digests = new byte[SLOTS][];

        /** Returns the script with this code; null unless it is cached and was passed to {@link #remember}. */
        public @Nullable LuaScript findByCode(long address, int length) {
            LuaScript script = byCode[slot(address, length)];
            return script != null && script.isCached && RawMemory.contentEquals(address, length, script.code())
                    ? script
                    : null;
        }

        public void remember(long address, LuaScript script) {
            // A slot keeps its script in memory even after eviction, so large scripts are left out.
            if (script.code().length <= BYTES_MAX / SLOTS) {
                byCode[slot(address, script.code().length)] = script;
            }
        }

        public @Nullable LuaScript findByDigest(long address, int length) {
            if (length != DIGEST_BYTES) {
                return null;
            }
            int slot = slot(address, length);
            LuaScript script = byDigest[slot];
            if (script != null && script.isCached && RawMemory.contentEquals(address, length, digests[slot])) {
                return script;
            }
            digests[slot] = RawMemory.toArray(address, length);
            script = find(new String(digests[slot], StandardCharsets.ISO_8859_1).toLowerCase(Locale.ROOT));
            byDigest[slot] = script != null && script.code().length <= BYTES_MAX / SLOTS ? script : null;
            return script;
        }

        /**
         * Hashes about eight evenly spaced 8-byte samples (Fibonacci hashing). The top 8 bits select one of the 256
         * slots.
         */
        private static int slot(long address, int length) {
            long hash = length;
            for (int offset = length - Long.BYTES; offset >= 0; offset -= Math.max(Long.BYTES, length / 8)) {
                hash = (hash + RawMemory.getLong(address + offset)) * 0x9e37_79b9_7f4a_7c15L;
            }
            return (int) (hash >>> 56);
        }
    }

    public synchronized @Nullable LuaScript find(String digest) {
        return loaded.getOrDefault(digest, evaluated.get(digest));
    }

    /**
     * Caches a script and returns it, or returns the equal script that is already cached.
     *
     * @param isLoaded whether the script comes from SCRIPT LOAD
     */
    public synchronized LuaScript add(LuaScript script, boolean isLoaded) {
        LuaScript cached = find(script.digest());
        if (cached != null) {
            if (isLoaded && evaluated.remove(script.digest()) != null) {
                loaded.put(script.digest(), cached);
            }
            return cached;
        }
        bytes += script.code().length;
        while (bytes > BYTES_MAX || count() >= SCRIPTS_MAX) {
            LuaScript oldest =
                    (evaluated.isEmpty() ? loaded : evaluated).pollFirstEntry().getValue();
            oldest.isCached = false;
            bytes -= oldest.code().length;
        }
        (isLoaded ? loaded : evaluated).put(script.digest(), script);
        script.isCached = true;
        return script;
    }

    public synchronized int count() {
        return evaluated.size() + loaded.size();
    }

    public synchronized void clear() {
        for (Map<String, LuaScript> scripts : List.of(evaluated, loaded)) {
            scripts.values().forEach(script -> script.isCached = false);
            scripts.clear();
        }
        bytes = 0;
    }
}
