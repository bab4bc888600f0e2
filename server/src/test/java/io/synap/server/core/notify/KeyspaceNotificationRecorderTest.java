package io.synap.server.core.notify;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.oplog.OperationFlags;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.kv.KvService;
import io.synap.server.transport.resp.KeyspaceNotificationCollector;
import io.synap.server.transport.resp.RawRespConnection;
import io.synap.server.transport.resp.RespTestServer;
import java.io.IOException;
import org.junit.jupiter.api.Test;

final class KeyspaceNotificationRecorderTest {
    @Test
    void rejectedReadDoesNotCauseAKeymissEventOnTheNextWrite() throws IOException {
        try (RespTestServer server = RespTestServer.start();
                KeyspaceNotificationCollector published = new KeyspaceNotificationCollector(server.node());
                RawRespConnection client = new RawRespConnection(server.port())) {
            client.call("CONFIG", "SET", "notify-keyspace-events", "E$m");
            ShardAccessor access = server.node().newAccessor();
            NativeByteString key = new NativeByteString().set("a");
            access.refreshClockAndBudget();
            access.markReadsOldValue();

            access.beginCommand();
            var _ = new KvService(access).set(key, key, OperationFlags.RETURN_OLD, 0, 0, ShardAccessor.noSink());
            access.endBatch();

            assertThat(published.next()).isEqualTo("__keyevent@0__:set a");
        }
    }
}
