package io.synap.server.call.kv;

import io.synap.protocol.memory.Memory;
import io.synap.protocol.resp.Glob;
import io.synap.server.shards.Wire;
import io.synap.server.value.Parameters;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Which keys a scan is for. Confined to one thread at a time. */
final class KeyFilter {
    private static final String ALL = "*";

    private final String pattern;
    private final @Nullable Glob glob;
    private final byte[] prefix;

    KeyFilter(@Nullable String pattern, @Nullable String prefix) {
        this.pattern = pattern == null ? ALL : pattern;
        this.glob = this.pattern.equals(ALL) ? null : new Glob(this.pattern.getBytes(StandardCharsets.UTF_8));
        this.prefix = prefix == null ? new byte[0] : prefix.getBytes(StandardCharsets.UTF_8);
    }

    static KeyFilter of(Parameters arguments) {
        return new KeyFilter(arguments.textOrNull("pattern"), arguments.textOrNull("prefix"));
    }

    boolean matches(long key, int length) {
        if (length < prefix.length) {
            return false;
        }
        if (prefix.length > 0 && !Arrays.equals(Memory.toArray(key, prefix.length), prefix)) {
            return false;
        }
        return glob == null || glob.matches(key, length);
    }

    void writeTo(DataOutputStream out) throws IOException {
        Wire.write(out, pattern);
        Wire.write(out, prefix);
    }

    static KeyFilter read(DataInputStream in) throws IOException {
        return new KeyFilter(Wire.text(in), Wire.text(in));
    }
}
