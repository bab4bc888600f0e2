package io.synap.server.data.script;

import io.synap.protocol.memory.RawMemory;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The scripts that clients can call by their digest. When it is full, the oldest that EVAL has added go first. Thread-safe. */
public final class ScriptCache {
    public static final int DIGEST_BYTES = 40;

    static final int SCRIPTS_MAX = 10_000;
    private static final long BYTES_MAX = 8L << 20;

    private final LinkedHashMap<String, LuaScript> evaluated = new LinkedHashMap<>();
    private final LinkedHashMap<String, LuaScript> loaded = new LinkedHashMap<>();
    private long bytes;

    /** Finds recently used scripts without a lock, an allocation or SHA-1. Confined to one thread. */
    public final class Recent {
        private static final int SLOTS = 256;

        private final @Nullable LuaScript[] byCode = new LuaScript[SLOTS];
        private final @Nullable LuaScript[] byDigest = new LuaScript[SLOTS];
        private final byte[][] digests = new byte[SLOTS][];

        /** The script with this code; null unless it is cached and was passed to {@link #note}. */
        public @Nullable LuaScript withCode(long address, int length) {
            LuaScript script = byCode[slot(address, length)];
            return script != null && script.isCached && RawMemory.same(address, length, script.code()) ? script : null;
        }

        public void note(long address, LuaScript script) {
            if (script.code().length <= BYTES_MAX / SLOTS) {
                byCode[slot(address, script.code().length)] = script;
            }
        }

        public @Nullable LuaScript withDigest(long address, int length) {
            if (length != DIGEST_BYTES) {
                return null;
            }
            int slot = slot(address, length);
            LuaScript script = byDigest[slot];
            if (script != null && script.isCached && RawMemory.same(address, length, digests[slot])) {
                return script;
            }
            digests[slot] = RawMemory.toArray(address, length);
            script = find(new String(digests[slot], StandardCharsets.ISO_8859_1).toLowerCase(Locale.ROOT));
            byDigest[slot] = script != null && script.code().length <= BYTES_MAX / SLOTS ? script : null;
            return script;
        }

        private static int slot(long address, int length) {
            long hash = length;
            for (int at = length - Long.BYTES; at >= 0; at -= Math.max(Long.BYTES, length / 8)) {
                hash = (hash + RawMemory.getLong(address + at)) * 0x9e37_79b9_7f4a_7c15L;
            }
            return (int) (hash >>> 56);
        }
    }

    public synchronized @Nullable LuaScript find(String digest) {
        return loaded.getOrDefault(digest, evaluated.get(digest));
    }

    /**
     * Returns the script, or an equal one that is cached already.
     *
     * @param isLoaded whether it comes from SCRIPT LOAD
     */
    public synchronized LuaScript add(LuaScript script, boolean isLoaded) {
        LuaScript known = find(script.digest());
        if (known != null) {
            if (isLoaded && evaluated.remove(script.digest()) != null) {
                loaded.put(script.digest(), known);
            }
            return known;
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
