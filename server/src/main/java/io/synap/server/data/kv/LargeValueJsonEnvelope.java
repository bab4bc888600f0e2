package io.synap.server.data.kv;

import io.synap.server.core.value.LargeValueBody;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.core.value.ValueJsonCodec;

/** The JSON around a large value that is sent with its key and version. Confined to one event loop. */
final class LargeValueJsonEnvelope implements LargeValueBody.Frame {
    private final byte[] key;
    private final long version;
    private final long ttlMillis;

    LargeValueJsonEnvelope(byte[] key, long version, long ttlMillis) {
        this.key = key;
        this.version = version;
        this.ttlMillis = ttlMillis;
    }

    @Override
    public void before(ResultEncoder out, boolean text) {
        out.beginObject();
        ValueJsonCodec.writeKey(out, new NativeByteString().set(key));
        boolean plain = text || out.isBinary();
        if (!plain) {
            out.name("encoding").text("base64");
        }
        out.name(plain ? "value" : "value_base64");
    }

    @Override
    public void after(ResultEncoder out, boolean text) {
        writeTrailer(out, version, ttlMillis);
    }

    /** Writes the members after the value. */
    static void writeTrailer(ResultEncoder out, long version, long ttlMillis) {
        out.name("version").number(version);
        if (ttlMillis >= 0) {
            out.name("ttl_ms").number(ttlMillis);
        }
        out.endObject();
    }
}
