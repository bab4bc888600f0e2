package io.synap.server.data.kv;

import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.resp.Glob;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.data.kv.KeyspaceRpcs.ScanKeysRequest;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Selects the keys of a scan by glob pattern and prefix. Confined to one thread at a time. */
final class KeyScanFilter {
    private static final String ALL = "*";

    private final String pattern;
    private final @Nullable Glob glob;
    private final byte[] prefix;

    KeyScanFilter(@Nullable String pattern, @Nullable String prefix) {
        this.pattern = pattern == null ? ALL : pattern;
        this.glob = this.pattern.equals(ALL)
                ? null
                : Glob.withComplexityLimit(this.pattern.getBytes(StandardCharsets.UTF_8));
        this.prefix = prefix == null ? new byte[0] : prefix.getBytes(StandardCharsets.UTF_8);
    }

    static KeyScanFilter of(RequestParameters arguments) {
        return new KeyScanFilter(
                arguments.textOrNull(KvFields.PATTERN), arguments.textOrNull(CommonCommandFields.PREFIX));
    }

    boolean matchesEntry(long entry) {
        return matches(KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry));
    }

    boolean matches(long key, int length) {
        if (length < prefix.length) {
            return false;
        }
        if (prefix.length > 0 && !Arrays.equals(RawMemory.toArray(key, prefix.length), prefix)) {
            return false;
        }
        return glob == null || glob.matches(key, length);
    }

    /** Returns the request with which other shard groups apply this filter. */
    ScanKeysRequest toRequest(String cursor, int limit) {
        return new ScanKeysRequest(pattern, new String(prefix, StandardCharsets.UTF_8), cursor, limit);
    }
}
