package io.synap.logs.ingest.shipper;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.synap.client.error.SynapClientException;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class LogLineIngestCommandsTest {
    private static final ExtensionRequest.Caller ADMINISTRATOR = new ExtensionRequest.Caller() {
        @Override
        public boolean hasPermission(Permission permission, String project) {
            return true;
        }

        @Override
        public void require(Permission permission, String project) {}

        @Override
        public void publishCompletion(String type, boolean succeeded, Map<String, Object> data) {}

        // It stands for a request that has stored some of its lines.
        @Override
        public SynapException errorToReport(SynapException error) {
            return new SynapException(ErrorCode.LEADER_LOST, "it may have been executed: " + error.code());
        }
    };

    @Test
    void shipperIsToldToRetryWithUnknownOutcomeIfTheShardMigratesDuringItsRequest() throws IOException {
        ExtensionRequest request = new ExtensionRequest(
                JsonNodeFactory.instance.objectNode(),
                Map.of(),
                InputStream.nullInputStream(),
                ADMINISTRATOR,
                new FakeRequestHeap(0));
        for (String code : List.of("MOVED", "SHARD_MOVING")) {
            ExtensionHandler handler = LogLineIngestCommands.withProtocolErrors(new GelfHttpProtocol(), _ -> {
                throw SynapClientException.ofServer(code, "another group serves the shard");
            });

            ExtensionReply.Bytes reply = (ExtensionReply.Bytes) handler.handle(request);

            assertThat(reply.status()).isEqualTo(503);
            assertThat(reply.headers()).containsKey("Retry-After");
            assertThat(UTF_8.decode(reply.body()).toString()).contains("may have been executed: SHARD_MOVING");
        }
    }
}
