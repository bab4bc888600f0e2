package io.synap.server.core.dispatch;

import io.synap.engine.family.DataTypeStore;
import io.synap.protocol.command.ApiDialect;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.value.BoundedJsonParser;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.JsonResultEncoder;
import io.synap.server.core.value.LargeValueBody;
import io.synap.server.core.value.NativeByteString;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** A command with arguments in JSON, with ' for ", that is answered at once. */
public final class FakeCommandCall implements CommandCall {
    private final JsonObjectReader payload;
    private final ApiDialect dialect;
    private final JsonResultEncoder out = new JsonResultEncoder(256);

    public FakeCommandCall(String arguments) {
        this(arguments, ApiDialect.REST);
    }

    public FakeCommandCall(String arguments, ApiDialect dialect) {
        this.dialect = dialect;
        payload = JsonObjectReader.of(
                BoundedJsonParser.read(arguments.replace('\'', '"').getBytes(StandardCharsets.UTF_8)));
    }

    /** What has been answered, with ' for ". */
    public String answer() {
        return new String(out.toArray(), StandardCharsets.UTF_8).replace('"', '\'');
    }

    @Override
    public ApiDialect dialect() {
        return dialect;
    }

    @Override
    public long clientId() {
        return 0;
    }

    @Override
    public ClientIdentity identity() {
        return ClientIdentity.OPEN;
    }

    @Override
    public ResourceAccessFilter accessFilter() {
        return ResourceAccessFilter.ALL;
    }

    @Override
    public void setMetricSubject(NativeByteString name) {}

    @Override
    public JsonObjectReader payload() {
        return payload;
    }

    @Override
    public JsonResultEncoder out() {
        return out;
    }

    @Override
    public void stream(LargeValueBody body) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void defer(SlicedReplyWriter slice) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void poll(DataTypeStore.Kind kind, List<byte[]> names, long waitMillis, LongPollReply poll) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void markMiss() {}

    @Override
    public void respondAbsent(String message) {}

    @Override
    public RequestEffects effects() {
        return RequestEffects.NONE;
    }
}
